mount.mfs(8)

# NAME

mount.mfs - mount the cluster file system

# SYNOPSIS

*mount -t mfs* mosix _DIRECTORY_ [*-o* _OPTIONS_]

# DESCRIPTION

*mount.mfs* makes the files of all nodes available in _DIRECTORY_, usually _/mfs_. They come from
_/run/mosix/mfs_, which *mosix-mfs*(8) keeps mounted while the node is part of the cluster. The
command fails if *mosixd*(8) is not running. *mosixctl init* adds this line to *fstab*(5), which
mounts the file system at each boot:

```
mosix /mfs mfs _netdev,nofail,x-systemd.after=mosixd.service,x-systemd.wants=mosixd.service 0 0
```

Programs that search whole file systems should skip this one. For example, add fuse.mfs to PRUNEFS
in _/etc/updatedb.conf_.

If *mosix-mfs* has to mount the file system afresh, it runs *mount.mfs --again*, which renews every
mount made with this command. Programs get errors for the files that they had open there.

# OPTIONS

*ro*
	Mount the file system read-only.

*noexec*
	Do not allow programs to be executed from this mount.

*remount*
	Change the options of an existing mount.

*nosuid* and *nodev* are always in effect. *rw*, *defaults*, *auto*, *noauto*, *user*, *users*,
*nofail*, *\_netdev*, *comment=*… and *x-*… are accepted and ignored.

# EXIT STATUS

The exit status is 0 on success, 1 if the command line is invalid, and 32 if the mount fails.

# SEE ALSO

*mosix-mfs*(8), *mount*(8), *mosixd*(8)
