package dev.muster.testkit;

import dev.muster.testkit.limits.FillableDisk;

/** The disk to which all nodes of a cluster write their journal; a small one of its own. Thread safe. */
public final class ClusterDisk {
    private final FillableDisk disk;
    private final TestRecorder recorder;

    ClusterDisk(FillableDisk disk, TestRecorder recorder) {
        this.disk = disk;
        this.recorder = recorder;
    }

    /** Leaves no room on it: every write that needs more of it fails with "no space left on device". */
    public void fill() {
        recorder.recordAction("the disk is full");
        disk.fill();
    }

    /** Takes back what {@link #fill} wrote. */
    public void free() {
        recorder.recordAction("the disk has free space again");
        disk.free();
    }
}
