import { type Disk, type DiskCallback, DiskError, type DiskFile } from '@smalti/core';
import { forwardingTo } from '@smalti/core/internal';

/** Presents a folder of a disk as a disk. Faults of the underlying disk affect it too. */
export function folderDisk(disk: Disk, folder: string): Disk {
  const within = (path: string): string => (path === '' ? folder : `${folder}/${path}`);
  return {
    location: `${disk.location}${folder}`,
    open: (path, mode, done) =>
      disk.open(within(path), mode, (error, file) =>
        done(error, error === null ? withRelativePath(file, path) : file),
      ),
    makeDirectory: (path, done) => disk.makeDirectory(within(path), done),
    list: (path, done) => disk.list(within(path), done),
    rename: (from, to, done) => disk.rename(within(from), within(to), done),
    unlink: (path, done) => disk.unlink(within(path), done),
    syncDirectory: (path, done) => disk.syncDirectory(within(path), done),
    lock: (path, done) => disk.lock(within(path), done),
  };
}

/** Wraps a file so that its path is relative to the folder. */
function withRelativePath(file: DiskFile, path: string): DiskFile {
  const readAt = forwardingTo([file.readAt], file.readAt.bind(file));
  return {
    path,
    writeAt: (offset, bytes, done) => file.writeAt(offset, bytes, done),
    readAt,
    readHashedFor: file.readHashedFor === file.readAt ? readAt : undefined,
    ...(file.readNow === undefined ? {} : { readNow: file.readNow.bind(file) }),
    ...(file.readHashed === undefined ? {} : { readHashed: file.readHashed.bind(file) }),
    ...(file.park === undefined ? {} : { park: file.park.bind(file) }),
    sync: (done) => file.sync(done),
    writeAndSync: (offset, bytes, done) => file.writeAndSync(offset, bytes, done),
    allocate: (length, done) => file.allocate(length, done),
    truncate: (length, done) => file.truncate(length, done),
    size: (done) => file.size(done),
    close: (done) => file.close(done),
  };
}

/** Durably creates a folder if it does not exist. */
export function makeFolder(disk: Disk, folder: string, done: DiskCallback): void {
  disk.makeDirectory(folder, (error) => {
    if (error instanceof DiskError && error.code !== 'exists') done(error);
    else disk.syncDirectory('', done);
  });
}
