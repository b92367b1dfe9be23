package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.link.FaultyNetwork;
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

/** The resources of a test cluster that must be released after the test. The {@link Cluster} owns them. */
record ClusterResources(
        ClusterSettings settings,
        TestRecorder recorder,
        Conductor conductor,
        NodeAttachments attachments,
        @Nullable FaultyNetwork network,
        @Nullable FillableDisk disk)
        implements AutoCloseable {
    /**
     * Creates the resources in an emptied test directory. Takes ownership of {@code network}, even if this method
     * fails.
     */
    static ClusterResources open(ClusterSettings settings, History history, @Nullable FaultyNetwork network)
            throws IOException {
        FillableDisk disk = null;
        try {
            settings.release().overlay(); // Compile now, because compiling later would be detected as a stall.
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

    /** Returns the longest stall since the test began that the kit did not cause. */
    Optional<Stall> longestStall() {
        return conductor.stallMonitor().longestStallSince(recorder.beginNanos());
    }

    /** Kills all processes, then closes the network and the disk. Each step runs even if an earlier one fails. */
    @Override
    public void close() {
        try {
            conductor.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } finally {
            closeNetworkAndDisk(network, disk);
        }
        ClusterSchema schema = settings.schema();
        if (schema != null) {
            schema.drop();
        }
    }

    private static void closeNetworkAndDisk(@Nullable FaultyNetwork network, @Nullable FillableDisk disk) {
        try (network;
                disk) {
            // The try-with-resources statement closes both.
        }
    }
}
