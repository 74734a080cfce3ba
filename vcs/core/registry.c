// SPDX-License-Identifier: GPL-2.0-only
/*
 * The registry of providers and fence methods.
 *
 * A lookup pins the owner module and increments a user count. Unregistration removes the name and
 * then waits for the count to drop to zero. The user count is needed for built-in code and tests,
 * which have no module to pin.
 *
 * Locking: registry_lock, a leaf lock, protects both lists and all user counts. The lock is not
 * held while a module is loading.
 */
#include <kunit/visibility.h>
#include <linux/errno.h>
#include <linux/kmod.h>
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/string.h>
#include <linux/wait.h>

#include "admin_ops.h"
#include "registry.h"

struct registry {
	struct list_head list;
	const char *alias_prefix;
};

static DEFINE_MUTEX(registry_lock);
static DECLARE_WAIT_QUEUE_HEAD(unregister_wait);
static struct registry providers = {
	.list = LIST_HEAD_INIT(providers.list),
	.alias_prefix = "vcs-provider-",
};

static struct registry methods = {
	.list = LIST_HEAD_INIT(methods.list),
	.alias_prefix = "vcs-fence-",
};

static struct vcs_registration *registry_lookup_locked(const struct registry *registry,
						       const char *name)
{
	struct vcs_registration *r;

	lockdep_assert_held(&registry_lock);
	list_for_each_entry(r, &registry->list, node)
		if (!strcmp(r->name, name))
			return r;
	return NULL;
}

static int registry_add(struct registry *registry, struct vcs_registration *r, const char *name,
			struct module *owner)
{
	int err = 0;

	mutex_lock(&registry_lock);
	if (registry_lookup_locked(registry, name)) {
		err = -EEXIST;
	} else {
		r->name = name;
		r->owner = owner;
		r->users = 0;
		list_add_tail(&r->node, &registry->list);
	}
	mutex_unlock(&registry_lock);
	return err;
}

static void registry_remove_and_wait(struct vcs_registration *r)
{
	mutex_lock(&registry_lock);
	list_del_init(&r->node);
	mutex_unlock(&registry_lock);
	wait_event(unregister_wait, !READ_ONCE(r->users));
	/* Take and release the lock, to wait until the last registry_put() has dropped it. */
	mutex_lock(&registry_lock);
	mutex_unlock(&registry_lock);
}

static struct vcs_registration *registry_get(const struct registry *registry, const char *name)
{
	struct vcs_registration *r;

	mutex_lock(&registry_lock);
	r = registry_lookup_locked(registry, name);
	if (r && try_module_get(r->owner))
		r->users++;
	else
		r = NULL;
	mutex_unlock(&registry_lock);
	return r;
}

static struct vcs_registration *registry_get_or_load(const struct registry *registry,
						     const char *name, bool load)
{
	struct vcs_registration *r = registry_get(registry, name);

	if (!r && load && vcs_plugin_name_is_valid(name)) {
		request_module("%s%s", registry->alias_prefix, name);
		r = registry_get(registry, name);
	}
	return r;
}

static void registry_put(struct vcs_registration *r)
{
	struct module *owner = r->owner;

	mutex_lock(&registry_lock);
	WRITE_ONCE(r->users, r->users - 1);
	if (!r->users)
		wake_up_all(&unregister_wait);
	mutex_unlock(&registry_lock);
	module_put(owner);
}

static int provider_validate(const struct vcs_provider *provider)
{
	const struct vcs_provider_ops *ops = provider->ops;

	if (!vcs_plugin_name_is_valid(provider->name))
		return -EINVAL;
	if (!ops || !ops->join || !ops->leave)
		return -EINVAL;
	if (provider->features & ~(VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE |
				   VCS_FEATURE_NODELIST))
		return -EINVAL;
	if ((provider->features & VCS_FEATURE_AGREED_MSGS) && !ops->submit)
		return -EINVAL;
	if ((provider->features & VCS_FEATURE_PREQUORUM_FENCE) && !ops->fenced)
		return -EINVAL;
	return 0;
}

int vcs_register_provider(struct vcs_provider *provider)
{
	int err = provider_validate(provider);

	if (!err)
		err = registry_add(&providers, &provider->registration, provider->name,
				   provider->owner);
	if (!err)
		vcs_get_admin_ops()->providers_changed();
	return err;
}
EXPORT_SYMBOL_GPL(vcs_register_provider);

void vcs_unregister_provider(struct vcs_provider *provider)
{
	registry_remove_and_wait(&provider->registration);
	vcs_get_admin_ops()->providers_changed();
}
EXPORT_SYMBOL_GPL(vcs_unregister_provider);

struct vcs_provider *vcs_provider_get(const char *name, bool load)
{
	struct vcs_registration *r = registry_get_or_load(&providers, name, load);

	return r ? container_of(r, struct vcs_provider, registration) : NULL;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_provider_get);

void vcs_provider_put(struct vcs_provider *provider)
{
	if (provider)
		registry_put(&provider->registration);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_provider_put);

int vcs_provider_for_each(int (*fn)(const struct vcs_provider *provider,
				    u32 in_use, void *data), void *data)
{
	struct vcs_provider *provider;
	int err = 0;

	mutex_lock(&registry_lock);
	list_for_each_entry(provider, &providers.list, registration.node) {
		err = fn(provider, provider->registration.users, data);
		if (err)
			break;
	}
	mutex_unlock(&registry_lock);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_provider_for_each);

int vcs_register_fence_method(struct vcs_fence_method *method)
{
	if (!vcs_plugin_name_is_valid(method->name) || !method->begin || !method->cancel ||
	    (method->unfence && !method->unfence_end))
		return -EINVAL;
	return registry_add(&methods, &method->registration, method->name, method->owner);
}
EXPORT_SYMBOL_GPL(vcs_register_fence_method);

void vcs_unregister_fence_method(struct vcs_fence_method *method)
{
	registry_remove_and_wait(&method->registration);
}
EXPORT_SYMBOL_GPL(vcs_unregister_fence_method);

struct vcs_fence_method *vcs_fence_method_get(const char *name, bool load)
{
	struct vcs_registration *r = registry_get_or_load(&methods, name, load);

	return r ? container_of(r, struct vcs_fence_method, registration) : NULL;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_fence_method_get);

void vcs_fence_method_put(struct vcs_fence_method *method)
{
	if (method)
		registry_put(&method->registration);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_fence_method_put);
