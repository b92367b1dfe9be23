package dev.muster.testkit;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.runtime.Node;
import dev.muster.testkit.network.Places;
import dev.muster.testkit.process.Conductor;
import dev.muster.testkit.process.Equipment;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.Launch;
import dev.muster.testkit.process.Placement;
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

/** Starts the JVMs of nodes, each at its place, and listens to them. Thread safe. */
final class NodeLauncher {
    /** Several JVMs that start at once share few processors. */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterSettings settings;
    private final Conductor conductor;
    private final Places places;
    private final Recording recording;
    private final Map<String, JvmProcess<Node>> processes = new ConcurrentHashMap<>();
    /** Of the nodes for which the test has named one. */
    private final Map<String, Release> releases = new ConcurrentHashMap<>();

    NodeLauncher(ClusterSettings settings, Conductor conductor, Places places, Recording recording) {
        this.settings = settings;
        this.conductor = conductor;
        this.places = places;
        this.recording = recording;
    }

    /** From its next start on, the node runs that release. */
    void release(String name, Release release) {
        release.classes();
        releases.put(name, release);
    }

    private Release releaseOf(String name) {
        return releases.getOrDefault(name, settings.release());
    }

    /** Starts a node that joins {@code members}, which are addresses, or forms the cluster; hands its JVM over once it is up. */
    <R> R join(String name, Supplier<List<String>> members, Function<JvmProcess<Node>, R> owner) {
        if (settings.formation() == Formation.TOGETHER) {
            // It may wait for others that start at the same time: it must not keep their turn to start from them.
            JvmProcess<Node> process = boot(name);
            begin(process);
            return owner.apply(process);
        }
        List<String> seeds;
        synchronized (this) {
            seeds = members.get();
            if (seeds.isEmpty()) {
                // It forms the cluster. Whoever starts meanwhile waits here, or would form another.
                return owner.apply(launch(name, List.of(places.of(name).address())));
            }
        }
        return owner.apply(launch(name, seeds));
    }

    /** Forks a JVM and starts the node in it; returns once it is up. */
    private JvmProcess<Node> launch(String name, List<String> seeds) {
        recording.action("start " + name + " of " + releaseOf(name));
        try {
            JvmProcess<Node> process = conductor.launch(fork(name), startOf(name, seeds));
            up(process);
            return process;
        } catch (InterruptedException interrupted) {
            throw Interruption.of(interrupted);
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot start " + name, failure);
        }
    }

    /** Forks a JVM that waits for {@link #begin}. */
    JvmProcess<Node> boot(String name) {
        try {
            return conductor.boot(fork(name));
        } catch (InterruptedException interrupted) {
            throw Interruption.of(interrupted);
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot fork " + name, failure);
        }
    }

    /** Starts the node in a JVM that waits, with the first nodes as seeds; returns once it is up. */
    void begin(JvmProcess<Node> process) {
        List<String> seeds =
                settings.names().stream().map(each -> places.of(each).address()).toList();
        recording.action("start " + process.name() + " of " + releaseOf(process.name()));
        try {
            process.start(startOf(process.name(), seeds));
            up(process);
        } catch (InterruptedException interrupted) {
            throw Interruption.of(interrupted);
        }
    }

    private void up(JvmProcess<Node> process) {
        recording.action(process.name() + " is up, pid " + process.pid());
        processes.put(process.name(), process);
        places.callable(process.name());
    }

    /** Runs {@code action} in the present JVM of the node, if it still runs. */
    void run(String name, RemoteAction<Node> action) {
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
            // it sends and receives nothing, and is told what holds when it starts again
        } catch (InterruptedException interrupted) {
            throw Interruption.of(interrupted);
        }
    }

    private Launch fork(String name) {
        Launch launch = Launch.of(name, logOf(name))
                .withFlags(flags(name))
                .withOverlay(releaseOf(name).classes())
                .withPlacement(new Placement(places.of(name).commandPrefix(), Map.of()));
        if (settings.faults().has(FaultKind.CLOCK)) {
            launch = launch.withEquipment(Equipment.CLOCK);
        }
        return recording.listening(name, launch);
    }

    private NodeStart startOf(String name, List<String> seeds) {
        Attachment place = places.of(name);
        return new NodeStart(
                name,
                place.host(),
                place.port(),
                seeds,
                JOIN_TIMEOUT,
                settings.data().toString(),
                releaseOf(name).served(settings.entities()),
                settings.setup());
    }

    private List<String> flags(String name) {
        List<String> flags = new ArrayList<>(Logging.flags());
        flags.addAll(places.flags(name));
        flags.addAll(settings.jvmFlags());
        return flags;
    }

    private Path logOf(String name) {
        return settings.folder().resolve(name + ".log");
    }
}
