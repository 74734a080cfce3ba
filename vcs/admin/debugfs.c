// SPDX-License-Identifier: GPL-2.0-only
/*
 * /sys/kernel/debug/vcs/CLUSTER@NAMESPACE, which contains the output of the provider's show().
 * NAMESPACE is the inode number of the network namespace.
 *
 * Locking: none. The file exists from the end of join() to the start of leave(), and removing the
 * file waits for show() to return. So show() runs only while the provider is active. Removal does
 * not wait for the copy to user space, because that copy may fault on a page of a filesystem that
 * is waiting for this cluster.
 */
#include <linux/debugfs.h>
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/seq_file.h>

#include "core/cluster.h"
#include "debugfs.h"

static struct dentry *debugfs_root;

static int provider_status_show(struct seq_file *seq, void *unused)
{
	struct dentry *file = seq->file->f_path.dentry;
	struct vcs_cluster *cluster = seq->private;
	int err;

	err = debugfs_file_get(file);
	if (err)
		return err;
	cluster->provider->ops->show(cluster, seq);
	debugfs_file_put(file);
	return 0;
}
DEFINE_SHOW_ATTRIBUTE(provider_status);

void vcs_debugfs_add(struct vcs_cluster *cluster)
{
	char name[VCS_NAME_MAX + 16];

	if (!cluster->provider->ops->show)
		return;
	scnprintf(name, sizeof(name), "%s@%u", cluster->name,
		  vcs_cluster_net(cluster)->ns.inum);
	cluster->debug = debugfs_create_file_unsafe(name, 0400, debugfs_root, cluster,
						    &provider_status_fops);
}

void vcs_debugfs_del(struct vcs_cluster *cluster)
{
	debugfs_remove(cluster->debug);
	cluster->debug = NULL;
}

void vcs_debugfs_init(void)
{
	debugfs_root = debugfs_create_dir("vcs", NULL);
}

void vcs_debugfs_exit(void)
{
	debugfs_remove(debugfs_root);
}
