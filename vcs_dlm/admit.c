// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs vcs-dlmd to admit a lockspace or its disk (safety.rst, K3).
 *
 * The kernel reads a helper's arguments after a killable caller may have returned. So a thread
 * owns the arguments and waits for the helper, and the caller waits for the thread.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/dlm.h>
#include <linux/kref.h>
#include <linux/kthread.h>
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/umh.h>

#include "admit.h"

static char *helper = "/usr/sbin/vcs-dlmd";
module_param(helper, charp, 0444);
MODULE_PARM_DESC(helper, "Program that admits each lockspace");

struct admission {
	struct kref ref;
	struct completion done;
	int result;
	char check[16];
	char cluster[DLM_LOCKSPACE_LEN + 1];
	char lockspace[DLM_LOCKSPACE_LEN + 1];
};

static void admission_free(struct kref *ref)
{
	kfree(container_of(ref, struct admission, ref));
}

/* The helper logs why it refuses, and may choose the error with its exit status. */
static int wait_status_to_error(const struct admission *admission, int status)
{
	int code = status >> 8;

	if (status < 0 || status & 0xff) {
		pr_err("%s: cannot join the lockspace: %s has failed with %s %d; reinstall the package vcs-dlmd\n",
		       admission->lockspace, helper, status < 0 ? "error" : "signal",
		       status < 0 ? status : status & 0x7f);
		return -EPERM;
	}
	return !code || code == EIO || code == ENOTCONN || code == EMEDIUMTYPE ? -code : -EPERM;
}

static int admission_thread(void *data)
{
	struct admission *admission = data;
	char *argv[6] = {
		helper, admission->check, "--", admission->cluster, admission->lockspace,
	};
	int status = -EOPNOTSUPP;

	/* With an empty or a static path, the kernel reports success without running the helper. */
	if (*helper && !IS_ENABLED(CONFIG_STATIC_USERMODEHELPER))
		status = call_usermodehelper(helper, argv, NULL, UMH_WAIT_PROC);
	admission->result = wait_status_to_error(admission, status);
	complete(&admission->done);
	kref_put(&admission->ref, admission_free);
	module_put_and_kthread_exit(0);
}

int admit_run(const char *check, const char *cluster, const char *lockspace)
{
	struct admission *admission = kzalloc(sizeof(*admission), GFP_KERNEL);
	struct task_struct *thread;
	int err;

	if (!admission)
		return -ENOMEM;
	kref_init(&admission->ref);
	init_completion(&admission->done);
	strscpy(admission->check, check, sizeof(admission->check));
	strscpy(admission->cluster, cluster, sizeof(admission->cluster));
	strscpy(admission->lockspace, lockspace, sizeof(admission->lockspace));

	thread = kthread_create(admission_thread, admission, "vcs_dlm_admit");
	err = PTR_ERR_OR_ZERO(thread);
	if (!err) {
		__module_get(THIS_MODULE);
		kref_get(&admission->ref);
		wake_up_process(thread);
		err = wait_for_completion_killable(&admission->done) ? -EINTR : admission->result;
	}
	kref_put(&admission->ref, admission_free);
	return err;
}
