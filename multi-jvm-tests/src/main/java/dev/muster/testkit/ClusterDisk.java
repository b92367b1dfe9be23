package dev.muster.testkit;

import dev.muster.testkit.limits.FillableDisk;

/**
 * A small dedicated file system that holds the journal of all nodes and can be filled to simulate a full disk. Obtain
 * it from {@link Cluster#disk}. This class is thread safe.
 */
public final class ClusterDisk {
    private final FillableDisk disk;
    private final TestRecorder recorder;

    ClusterDisk(FillableDisk disk, TestRecorder recorder) {
        this.disk = disk;
        this.recorder = recorder;
    }

    /** Fills the disk, so that every write that needs more space fails with "no space left on device". */
    public void fill() {
        recorder.recordAction("the disk is full");
        disk.fill();
    }

    /** Frees the space that {@link #fill} used. */
    public void free() {
        recorder.recordAction("the disk has free space again");
        disk.free();
    }
}
