package dev.muster.testkit;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.runtime.Node;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.network.NodeAttachments;
import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.process.JvmLaunchSpec;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.LaunchFeature;
import dev.muster.testkit.process.ProcessEnvironment;
import dev.muster.testkit.process.ProcessGoneException;
import dev.muster.testkit.process.RemoteAction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Launches the JVMs of nodes at their network addresses and connects their output and events to the recorder. Thread
 * safe.
 */
final class NodeLauncher {
    /**
     * Generous, because JVMs that start together compete for few processors. It must stay below
     * {@link Cluster#PATIENCE}, for which a fault plan waits for its restarts.
     */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterSettings settings;
    private final Conductor conductor;
    private final NodeAttachments attachments;
    private final TestRecorder recorder;
    private final Map<String, JvmProcess<Node>> processes = new ConcurrentHashMap<>();
    /** The releases that the test has chosen for individual nodes. */
    private final Map<String, Release> releases = new ConcurrentHashMap<>();

    private volatile @Nullable String postgresqlUrl;

    NodeLauncher(ClusterSettings settings, Conductor conductor, NodeAttachments attachments, TestRecorder recorder) {
        this.settings = settings;
        this.conductor = conductor;
        this.attachments = attachments;
        this.recorder = recorder;
        ClusterSchema schema = settings.schema();
        this.postgresqlUrl = schema == null ? null : schema.url();
    }

    void setPostgresqlUrl(String url) {
        postgresqlUrl = url;
    }

    /** Sets the release that the node runs from its next start on. */
    void setRelease(String name, Release release) {
        release.overlay();
        releases.put(name, release);
    }

    private Release releaseOf(String name) {
        return releases.getOrDefault(name, settings.release());
    }

    /**
     * Starts a node that joins the given members, or forms the cluster if there are none, and passes its JVM to
     * {@code wrapper} once it is up.
     */
    <R> R join(String name, Supplier<List<String>> memberAddresses, Function<JvmProcess<Node>, R> wrapper) {
        if (settings.formation() == Formation.TOGETHER) {
            // The node may wait for others that start at the same time, so it must not hold a start permit meanwhile.
            JvmProcess<Node> process = forkIdle(name);
            startNodeIn(process);
            return wrapper.apply(process);
        }
        List<String> seeds;
        synchronized (this) {
            seeds = memberAddresses.get();
            if (seeds.isEmpty()) {
                // This node forms the cluster. Concurrent starts block on the lock, or they would form a second
                // cluster.
                return wrapper.apply(
                        launch(name, List.of(attachments.getOrAttach(name).address())));
            }
        }
        return wrapper.apply(launch(name, seeds));
    }

    /** Forks a JVM, starts the node in it, and returns once the node is up. */
    private JvmProcess<Node> launch(String name, List<String> seeds) {
        recorder.recordAction("start " + name + " of " + releaseOf(name));
        try {
            JvmProcess<Node> process = conductor.launch(buildLaunchSpec(name), buildNodeFactory(name, seeds));
            onNodeUp(process);
            return process;
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to start " + name, failure);
        }
    }

    /** Forks a JVM that waits for {@link #startNodeIn}. */
    JvmProcess<Node> forkIdle(String name) {
        try {
            return conductor.forkIdle(buildLaunchSpec(name));
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to fork " + name, failure);
        }
    }

    /** Starts the node in an idle JVM, with the initial nodes as seeds, and returns once it is up. */
    void startNodeIn(JvmProcess<Node> process) {
        List<String> seeds = settings.initialNodeNames().stream()
                .map(each -> attachments.getOrAttach(each).address())
                .toList();
        recorder.recordAction("start " + process.name() + " of " + releaseOf(process.name()));
        try {
            process.start(buildNodeFactory(process.name(), seeds));
            onNodeUp(process);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    private void onNodeUp(JvmProcess<Node> process) {
        recorder.recordAction(process.name() + " is up, pid " + process.pid());
        processes.put(process.name(), process);
        attachments.onNodeCallable(process.name());
    }

    /** Runs {@code action} in the node's current JVM, unless that has exited. */
    void runOnNode(String name, RemoteAction<Node> action) {
        JvmProcess<Node> process = processes.get(name);
        if (process == null) {
            throw new IllegalArgumentException("name must be that of a node that has started, was " + name);
        }
        try {
            process.call(
                    node -> {
                        action.run(node);
                        return 0;
                    },
                    CALL_TIMEOUT);
        } catch (ProcessGoneException ended) {
            // An exited node has no traffic to filter, and receives the current cuts when it restarts.
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    private JvmLaunchSpec buildLaunchSpec(String name) {
        JvmLaunchSpec launch = JvmLaunchSpec.of(name, logFileOf(name))
                .withFlags(jvmFlags(name))
                .withOverlay(releaseOf(name).overlay())
                .withProcessEnvironment(
                        new ProcessEnvironment(attachments.getOrAttach(name).commandPrefix(), Map.of()));
        if (settings.faults().contains(FaultKind.CLOCK)) {
            launch = launch.withFeatures(LaunchFeature.CLOCK);
        }
        return recorder.withListeners(name, launch);
    }

    private TestNodeFactory buildNodeFactory(String name, List<String> seeds) {
        Attachment attachment = attachments.getOrAttach(name);
        return new TestNodeFactory(
                name,
                attachment.host(),
                attachment.port(),
                seeds,
                JOIN_TIMEOUT,
                settings.dataDirectory().toString(),
                postgresqlUrl,
                releaseOf(name).hostedEntityTypes(settings.entities()),
                settings.profile(),
                settings.setup());
    }

    private List<String> jvmFlags(String name) {
        List<String> flags = new ArrayList<>(NodeLogging.jvmFlags());
        flags.addAll(attachments.jvmFlags(name));
        ClusterSchema schema = settings.schema();
        if (schema != null) {
            flags.add(schema.jvmFlag());
        }
        flags.addAll(settings.jvmFlags());
        return flags;
    }

    private Path logFileOf(String name) {
        return settings.directory().resolve(name + ".log");
    }
}
