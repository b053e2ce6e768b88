/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is granted, and what is recalled. */
#include "mfsfuse/client/cache/delegations.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/new_directories.h"

#define THREADS 12

/* Something that the kernel shall not keep any more. */
struct job {
	struct task t;
	struct peer *peer;
	struct inode *inode;
	uint64_t what;   /* enum mfs_recall */
	uint64_t number; /* of the recall; 0: nobody has to hear of it */
	bool drop;       /* counted in peer->drops */
	char name[MFS_NAME_MAX + 1];
};

static bool allowed, ready;

void deleg_allow(bool is_allowed)
{
	allowed = is_allowed;
}

/* ------------------------------------------------------------------ jobs */

/* The server takes it in after the writes to that inode. */
static void tell_obeyed(struct peer *p, const struct mfs_fh *fh, uint64_t number)
{
	peer_tell(p, &(struct mfs_hdr){.op = MFS_OP_RECALLED, .node = *fh, .a = number});
}

/* Has the kernel drop the attributes, and the pages from @offset on unless that is negative. False:
 * it does not know the inode yet, but may be about to take it from an older reply. */
static bool try_invalidate(struct inode *i, off_t offset)
{
	return fuse_lowlevel_notify_inval_inode(cli.se, i->id, offset, 0) != -ENOENT ||
	       !inode_is_arriving(i);
}

static void invalidate(struct inode *i, off_t offset)
{
	while (!try_invalidate(i, offset))
		usleep(1000);
}

/* The pages of a directory hold its entries. Those of a file go only when the server says so: a job
 * whose home cannot be reached goes on with what it has mapped. They are compared when the file is
 * read or opened next, as those of files that are not delegated. */
static bool drops_pages(const struct job *j)
{
	return S_ISDIR(j->inode->attr.mode) || (j->what & MFS_RECALL_ALL && !j->drop);
}

static void obey(struct job *j)
{
	struct inode *i = j->inode;

	if (j->drop)
		FAIL_POINT("mfs/drop");
	if (j->what & MFS_RECALL_NAME)
		kept_expire(i, j->name);
	if (j->what & MFS_RECALL_ALL)
		kept_expire_revoked(i);
	if (j->what & (MFS_RECALL_ALL | MFS_RECALL_ATTR))
		invalidate(i, drops_pages(j) ? 0 : -1);
	if (j->what & MFS_RECALL_ALL)
		local_end(i, !j->drop);
}

static void job_done(struct job *j)
{
	struct peer *p = j->peer;

	if (j->number)
		tell_obeyed(p, &j->inode->fh, j->number);
	if (j->drop) {
		pthread_mutex_lock(&p->lock);
		j->inode->rec->keeps = j->inode->keeps;
		p->drops--;
		pthread_mutex_unlock(&p->lock);
		deleg_ask(p);
	}
	inode_put(j->inode);
	free(j);
}

static void run_job(struct task *t)
{
	struct job *j = (struct job *)(void *)t;

	obey(j);
	job_done(j);
}

void deleg_start(void)
{
	peers_set_threads(TASK_DELEG, THREADS);
}

/* Takes the reference of the inode. */
static bool add_job(struct inode *i, uint64_t what, const char *name, uint64_t number, bool drop)
{
	struct job *j = calloc(1, sizeof(*j));

	if (!j) {
		inode_put(i);
		return false;
	}
	j->t.run = run_job;
	j->peer = i->peer;
	j->inode = i;
	j->what = what;
	j->number = number;
	j->drop = drop;
	if (name)
		strcpy(j->name, name);
	peer_work(j->peer, TASK_DELEG, &j->t);
	return true;
}

/* ------------------------------------------------------------------ up and down */

static void done_ask(struct call *c, struct result *r)
{
	struct peer *p = c->peer;

	pthread_mutex_lock(&p->grants_lock);
	pthread_mutex_lock(&p->lock);
	p->deleg_asked = false;
	if (r->err == 0) {
		p->deleg_on = true;
		p->deleg_age = r->h->c;
	}
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (r->err == 0)
		peer_kick(p);
}

void deleg_ask(struct peer *p)
{
	struct call *c;
	bool go;

	pthread_mutex_lock(&p->lock);
	go = ready && allowed && p->stream && p->deleg_can && !p->deleg_on && !p->deleg_asked &&
	     !p->drops && !p->reopening;
	p->deleg_asked = p->deleg_asked || go;
	pthread_mutex_unlock(&p->lock);
	if (!go)
		return;
	c = call_new_plain(p, MFS_OP_DELEGATE, &(struct mfs_fh){0}, 0);
	if (c)
		call_send(c, done_ask);
}

void deleg_up(struct peer *p, uint64_t features)
{
	pthread_mutex_lock(&p->lock);
	p->deleg_can = features & MFS_FEATURE_DELEGATIONS;
	p->deleg_asked = false;
	pthread_mutex_unlock(&p->lock);
	deleg_ask(p);
}

static void drop_inode(struct inode *i)
{
	struct peer *p = i->peer;

	if (S_ISDIR(i->attr.mode))
		kept_revoke_all(i);
	pthread_mutex_lock(&p->lock);
	i->given_until = 0;
	i->keeps = false; /* its record says so when that is true: we may be killed before */
	p->drops++;
	pthread_mutex_unlock(&p->lock);
	if (add_job(i, MFS_RECALL_ALL, NULL, 0, true))
		return;
	log_err("no memory: the kernel keeps what may be old by now");
	pthread_mutex_lock(&p->lock);
	p->drops--;
	pthread_mutex_unlock(&p->lock);
}

void deleg_lost(struct peer *p)
{
	bool was_on;

	pthread_mutex_lock(&p->grants_lock);
	pthread_mutex_lock(&p->lock);
	was_on = p->deleg_on;
	p->deleg_on = false;
	p->deleg_life++;
	pthread_mutex_unlock(&p->lock);
	pthread_mutex_unlock(&p->grants_lock);
	if (was_on)
		inodes_each_keeping(p, drop_inode);
}

static void take_over_peer(struct peer *p)
{
	inodes_each_keeping(p, drop_inode);
}

void deleg_take_over(void)
{
	peers_each(take_over_peer);
	ready = true;
	peers_each(deleg_ask);
}

/* ------------------------------------------------------------------ granted */

bool deleg_is_current(const struct inode *i, uint64_t age)
{
	return i->peer->deleg_on && age >= i->peer->deleg_age && age >= i->recalled;
}

bool deleg_granted(const struct result *r, const struct inode *i, uint64_t what)
{
	return r->h && r->h->b & what && deleg_is_current(i, r->h->c);
}

/* What outlives us must say so before the kernel hears of it. */
void deleg_keep(struct inode *i)
{
	pthread_mutex_lock(&i->peer->lock);
	i->keeps = true;
	i->rec->keeps = true;
	pthread_mutex_unlock(&i->peer->lock);
}

void deleg_open_dir(struct inode *dir, uint64_t grants)
{
	struct peer *p = dir->peer;

	deleg_keep(dir);
	if (!(grants & (MFS_GRANT_NAME | MFS_GRANT_LIST)))
		return;
	pthread_mutex_lock(&p->lock);
	dir->open_to_all = p->deleg_life + 1;
	dir->list_to_all = grants & MFS_GRANT_LIST;
	pthread_mutex_unlock(&p->lock);
}

void deleg_take_dir(const struct result *r, struct inode *dir)
{
	if (deleg_granted(r, dir, MFS_GRANT_NAME | MFS_GRANT_LIST))
		deleg_open_dir(dir, r->h->b);
}

double deleg_take_name(const struct call *c, const struct result *r, uint64_t child, bool known)
{
	const struct kept_user user = {c->h.uid, c->h.gid};

	if ((!child && !cli.expires_absence) ||
	    !deleg_granted(r, c->inode, MFS_GRANT_NAME | MFS_GRANT_OWN)) {
		kept_remove(c->inode, c->name);
		return 0.0;
	}
	deleg_open_dir(c->inode, r->h->b);
	kept_make_room();
	return kept_add(c->inode, c->name, child, known, r->h->b & MFS_GRANT_OWN ? &user : NULL);
}

static bool is_open_to_all(const struct inode *dir)
{
	return dir->peer->deleg_on && dir->open_to_all == dir->peer->deleg_life + 1;
}

bool deleg_may_search(struct inode *dir)
{
	struct peer *p = dir->peer;
	bool may;

	pthread_mutex_lock(&p->lock);
	may = is_open_to_all(dir);
	pthread_mutex_unlock(&p->lock);
	return may;
}

static bool changes_directory(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_MKNOD:
	case MFS_OP_MKDIR:
	case MFS_OP_SYMLINK:
	case MFS_OP_LINK:
	case MFS_OP_UNLINK:
	case MFS_OP_RMDIR:
	case MFS_OP_RENAME:
	case MFS_OP_CREATE:
		return true;
	default:
		return false;
	}
}

static void drop_attr(struct inode *i)
{
	if (i && S_ISDIR(i->attr.mode)) {
		i->held = 0;
		i->changes++;
	}
}

/* With the peer's lock. */
static void note_change(struct call *c)
{
	c->peer->dir_changes++;
	drop_attr(c->inode);
	drop_attr(c->inode2);
}

void deleg_call_begins(struct call *c)
{
	struct peer *p = c->peer;

	pthread_mutex_lock(&p->lock);
	c->dir_changes = p->dir_changes;
	if (changes_directory(c)) {
		p->changing++;
		made_note(c);
		note_change(c);
	}
	pthread_mutex_unlock(&p->lock);
}

void deleg_call_ends(struct call *c)
{
	if (!changes_directory(c))
		return;
	pthread_mutex_lock(&c->peer->lock);
	c->peer->changing--;
	c->peer->changed_ms = cli_now_ms();
	note_change(c);
	pthread_mutex_unlock(&c->peer->lock);
}

/* False: the attributes may be those of before a change of our own. */
static bool take_attr(const struct call *c, struct inode *i, const struct mfs_attr *a)
{
	struct peer *p = c->peer;
	bool taken;

	pthread_mutex_lock(&p->lock);
	taken = !p->changing && c->dir_changes == p->dir_changes;
	if (taken) {
		i->held_times += i->held != p->deleg_life + 1;
		i->held = p->deleg_life + 1;
		i->held_attr = *a;
	}
	pthread_mutex_unlock(&p->lock);
	return taken;
}

double deleg_attr_seconds(const struct call *c, const struct result *r, struct inode *i,
			  const struct mfs_attr *a)
{
	if (!S_ISDIR(a->mode)) {
		if (deleg_granted(r, i, MFS_GRANT_STAT))
			stat_take(i, a, c->start);
		return r->h && deleg_is_current(i, r->h->c) ? deleg_attr(i, NULL) : 0.0;
	}
	if (!deleg_granted(r, i, MFS_GRANT_ATTR) || !take_attr(c, i, a))
		return 0.0;
	deleg_keep(i);
	return KEPT_SECONDS;
}

void deleg_take_file(const struct call *c, const struct result *r, const struct mfs_attr *a)
{
	struct inode *i = c->inode;
	struct peer *p = c->peer;
	const uint64_t grants = deleg_is_current(i, r->h->c) ? r->h->b : 0;

	stat_opened(c->file, a, grants);
	if (!(grants & MFS_GRANT_FILE))
		return;
	deleg_keep(i);
	pthread_mutex_lock(&p->lock);
	i->held = p->deleg_life + 1;
	i->held_exec = grants & MFS_GRANT_EXEC;
	i->held_attr = *a;
	pthread_mutex_unlock(&p->lock);
}

static bool is_held(const struct inode *i)
{
	return i->peer->deleg_on && i->held == i->peer->deleg_life + 1;
}

bool deleg_may_open(const struct inode *i)
{
	return S_ISDIR(i->attr.mode) ? is_open_to_all(i) && i->list_to_all : is_held(i);
}

void deleg_keep_entries(struct inode *dir, struct fuse_file_info *fi)
{
	const uint64_t now = cli_now_ms();

	pthread_mutex_lock(&dir->peer->lock);
	fi->cache_readdir = is_held(dir);
	fi->keep_cache = fi->cache_readdir && dir->listed_times == dir->held_times &&
			 now < dir->listed_until;
	/* The next listing renews the attributes of the files before they expire. */
	if (fi->cache_readdir && !fi->keep_cache) {
		dir->listed_times = dir->held_times;
		dir->listed_until = now + stat_ms() / 2;
	}
	pthread_mutex_unlock(&dir->peer->lock);
}

double deleg_attr(struct inode *i, struct mfs_attr *ret)
{
	double seconds;

	pthread_mutex_lock(&i->peer->lock);
	seconds = is_held(i) ? KEPT_SECONDS : stat_seconds(i);
	if (seconds > 0 && ret)
		*ret = i->held_attr;
	pthread_mutex_unlock(&i->peer->lock);
	return seconds;
}

bool deleg_holds(struct inode *i, struct mfs_attr *ret_attr, bool *ret_exec)
{
	bool held;

	pthread_mutex_lock(&i->peer->lock);
	held = is_held(i);
	if (held && ret_attr)
		*ret_attr = i->held_attr;
	if (held && ret_exec)
		*ret_exec = i->held_exec;
	pthread_mutex_unlock(&i->peer->lock);
	return held;
}

/* ------------------------------------------------------------------ recalled */

/* False: the kernel keeps nothing of it. */
static bool revoke_grants(struct inode *i, const struct mfs_hdr *h, const char *name)
{
	bool kept = h->b & (MFS_RECALL_ATTR | MFS_RECALL_ALL);

	if (h->b & MFS_RECALL_NAME)
		kept |= kept_revoke(i, name);
	if (h->b & MFS_RECALL_ALL)
		kept_revoke_all(i);
	pthread_mutex_lock(&i->peer->lock);
	if (h->b & (MFS_RECALL_ATTR | MFS_RECALL_ALL)) {
		i->held = i->stat.life = i->behind.life = 0;
		made_free(i);
	}
	if (h->b & MFS_RECALL_ALL)
		i->open_to_all = i->given_until = 0;
	pthread_mutex_unlock(&i->peer->lock);
	return kept;
}

/* Dropping a file's attributes alone waits for nothing, so this thread does it: the server counts
 * on that being done before the reply that follows. */
static bool obey_at_once(struct inode *i, uint64_t what)
{
	return what == MFS_RECALL_ATTR && !S_ISDIR(i->attr.mode) && try_invalidate(i, -1);
}

int deleg_recall(struct peer *p, const struct mfs_hdr *h, const uint8_t *body)
{
	char name[MFS_NAME_MAX + 1];
	struct inode *i;
	bool kept;

	if (mfs_recall(h, body, name) < 0)
		return -EPROTO;
	pthread_mutex_lock(&p->grants_lock);
	i = inode_recalled(p, &h->node, h->a);
	kept = i && revoke_grants(i, h, name);
	pthread_mutex_unlock(&p->grants_lock);
	if (kept && !obey_at_once(i, h->b))
		return add_job(i, h->b, name, h->a, false) ? 0 : -ENOMEM;
	inode_put(i);
	tell_obeyed(p, &h->node, h->a);
	return 0;
}

static void expire_later(struct inode *dir, const char *name)
{
	deleg_keep(dir);
	kept_add(dir, name, 0, false, NULL);
	kept_revoke(dir, name);
	inode_ref(dir);
	add_job(dir, MFS_RECALL_NAME, name, 0, false);
}

void deleg_made(struct inode *dir, const char *name)
{
	if (kept_revoke(dir, name))
		expire_later(dir, name);
}

/* True if the server has granted both names, and the kernel may keep the new one as long as it
 * would have kept the old one. */
static bool take_rename(const struct call *c, const struct result *r, const char *name2)
{
	const uint64_t grant = r->h->b & (MFS_GRANT_NAME | MFS_GRANT_OWN);

	if (!c->req || c->h.a & ~(uint64_t)RENAME_NOREPLACE || !deleg_granted(r, c->inode, grant) ||
	    !(r->h->a & grant) || !deleg_is_current(c->inode2, r->h->c))
		return false;
	deleg_keep(c->inode2);
	if (!kept_move(c->inode, c->name, c->inode2, name2))
		return false;
	deleg_take_name(c, r, 0, false);
	return true;
}

void deleg_renamed(const struct call *c, const struct result *r, const char *name2)
{
	bool kept, kept2;

	if (take_rename(c, r, name2))
		return;
	kept = kept_revoke(c->inode, c->name);
	kept2 = kept_revoke(c->inode2, name2);
	if (!kept && !kept2)
		return;
	expire_later(c->inode, c->name);
	expire_later(c->inode2, name2);
}

void deleg_forget(struct inode *i)
{
	kept_forget(i);
	made_free(i);
	/* The attributes of a file expire by themselves. */
	if (i->keeps && i->peer->deleg_on && (i->held || S_ISDIR(i->attr.mode)))
		peer_tell(i->peer, &(struct mfs_hdr){.op = MFS_OP_RETURN, .node = i->fh});
}
