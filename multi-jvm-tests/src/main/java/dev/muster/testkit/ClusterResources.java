package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultyNetwork;
import dev.muster.testkit.history.History;
import dev.muster.testkit.limits.FillableDisk;
import dev.muster.testkit.network.NodeAttachments;
import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.stall.Stall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a cluster is made of and must be taken down again; its owner is the cluster. */
record ClusterResources(
        ClusterSettings settings,
        TestRecorder recorder,
        Conductor conductor,
        NodeAttachments attachments,
        @Nullable FaultyNetwork network,
        @Nullable FillableDisk disk)
        implements AutoCloseable {
    /** Sets all up, with an empty folder; takes {@code network} over, also if it fails. */
    static ClusterResources open(ClusterSettings settings, History history, @Nullable FaultyNetwork network)
            throws IOException {
        FillableDisk disk = null;
        try {
            settings.release().overlay(); // now, since a compiler at work looks like a machine that stands still
            TestDirectories.recreate(settings.directory());
            Files.createDirectories(settings.dataDirectory());
            if (settings.faults().contains(FaultKind.DISK_FULL)) {
                disk = FillableDisk.mount(settings.dataDirectory());
            }
            Conductor conductor = Conductor.open(ClusterWarmup.INSTANCE);
            TestRecorder recorder = new TestRecorder(System.nanoTime(), history);
            return new ClusterResources(settings, recorder, conductor, new NodeAttachments(network), network, disk);
        } catch (InterruptedException interrupted) {
            closeNetworkAndDisk(network, disk);
            throw Interruptions.toUnchecked(interrupted);
        } catch (IOException | RuntimeException failure) {
            closeNetworkAndDisk(network, disk);
            throw failure;
        }
    }

    /** The longest stall of the machine since the test began that the kit did not cause. */
    Optional<Stall> longestStall() {
        return conductor.stallMonitor().longestStallSince(recorder.beginNanos());
    }

    /** Kills every process, then takes the network and the disk away, each also if that before it fails. */
    @Override
    public void close() {
        try {
            conductor.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } finally {
            closeNetworkAndDisk(network, disk);
        }
    }

    private static void closeNetworkAndDisk(@Nullable FaultyNetwork network, @Nullable FillableDisk disk) {
        try (network;
                disk) {
            // closing is all
        }
    }
}
