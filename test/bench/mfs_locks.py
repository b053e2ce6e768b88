"""Stores 600 small files in the working directory as git does: lock, write, link, rename, open again."""
import os

for i in range(600):
    folder, text = f"{i % 16:x}", b"%d" % i * 200
    path = f"{folder}/{i}"
    if not os.path.isdir(folder):
        os.mkdir(folder)
    fd = os.open(path + ".lock", os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o444)
    os.write(fd, text)
    os.close(fd)
    try:
        os.open(path + ".lock", os.O_CREAT | os.O_EXCL)
        raise SystemExit("a lock was taken twice")
    except FileExistsError:
        pass
    os.link(path + ".lock", path + ".keep")
    os.rename(path + ".lock", path)
    assert os.stat(path).st_nlink == 2 and os.path.samefile(path, path + ".keep")
    with open(path, "rb") as f:
        assert f.read() == text
    os.unlink(path + ".keep")
    assert os.stat(path).st_nlink == 1 and not os.path.exists(path + ".lock")
