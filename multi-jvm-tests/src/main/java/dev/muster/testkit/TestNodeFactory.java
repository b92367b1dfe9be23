package dev.muster.testkit;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.Entity;
import dev.muster.testkit.control.EventPusher;
import dev.muster.testkit.formation.MemberChanged;
import dev.muster.testkit.formation.NodeTerminated;
import dev.muster.testkit.monitor.NodeReporter;
import dev.muster.testkit.process.TargetFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts a node in its forked JVM. It is sent to that JVM, so all components must be serializable. */
record TestNodeFactory(
        String name,
        String host,
        int port,
        List<String> seeds,
        Duration joinTimeout,
        String dataDirectory,
        @Nullable String postgresqlUrl,
        List<Class<? extends Entity<?>>> entities,
        Profile profile,
        Class<? extends NodeSetup> setup)
        implements TargetFactory<Node> {
    private static final String LOOPBACK_PREFIX = "127.";

    TestNodeFactory {
        seeds = List.copyOf(seeds);
        entities = List.copyOf(entities);
    }

    @Override
    public Node start() {
        Node.Builder node = Node.named("test")
                .host(host)
                .port(port)
                .joinTimeout(joinTimeout)
                .profile(profile)
                .data(Path.of(dataDirectory));
        if (postgresqlUrl != null) {
            node.postgresql(postgresqlUrl);
        } else if (isSet("muster.persistence.postgresql.url") && !isSet("muster.store")) {
            // A URL in the application's settings would otherwise lead the test to a real database.
            node.settings(Map.of("muster.store", "sqlite"));
        }
        configureDiscovery(node);
        entities.forEach(type -> registerEntity(node, type));
        instantiate(setup).prepare(name, node);
        NodeReporter.install();
        Node started = node.start();
        NodeReporter.ignoreOtherNodes(started.self().node().address());
        return pushMembershipEvents(started);
    }

    private static boolean isSet(String key) {
        return System.getenv(key.replace('.', '_').toUpperCase(Locale.ROOT)) != null
                || ConfigFactory.defaultOverrides()
                        .withFallback(ConfigFactory.defaultApplication())
                        .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true))
                        .hasPath(key);
    }

    /**
     * Uses seeds on loopback and file discovery in network namespaces. A node rejects non-loopback seeds when its
     * journal is local to one machine, because it cannot detect that those addresses are on the same machine.
     */
    private void configureDiscovery(Node.Builder node) {
        if (host.startsWith(LOOPBACK_PREFIX)) {
            node.seeds(seeds.toArray(String[]::new));
            return;
        }
        Path file = Path.of(dataDirectory).resolveSibling(name + ".seeds");
        try {
            Files.write(file, seeds);
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to write the seeds file of " + name, failure);
        }
        node.discoverByFile(file).initialNodes(seeds.size());
    }

    /** Subscribes to membership events and pushes them to the test, starting with the current state. */
    private static Node pushMembershipEvents(Node node) {
        NodeId self = node.self().node();
        Consumer<MembershipEvent> listener = event -> pushEvent(event, self, node);
        try {
            node.membership().subscribeInline(listener);
        } catch (
                NoSuchMethodError
                        formerRelease) { // Upgrade tests run releases up to 439c92586, which call every listener
            // inline.
            node.membership().subscribe(listener);
        }
        return node;
    }

    private static void pushEvent(MembershipEvent event, NodeId self, Node node) {
        EventPusher.push(MemberChanged.of(event, node.membership()));
        if (event instanceof MembershipEvent.Removed && event.node().equals(self)) {
            NodeReporter.flush(); // The test may kill the JVM as soon as it sees the next event.
            EventPusher.push(new NodeTerminated());
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // Wildcards cannot express the self type of Entity.
    private static void registerEntity(Node.Builder node, Class<? extends Entity<?>> type) {
        node.entity((Class) type, (Supplier) () -> instantiate(type));
    }

    /** Validates the class in the test's JVM, which gives a clearer error than a failure in a node. */
    static void requireNoArgConstructor(Class<?> type) {
        if (Arrays.stream(type.getDeclaredConstructors())
                .noneMatch(constructor -> constructor.getParameterCount() == 0)) {
            throw new IllegalArgumentException(type.getName()
                    + " must have a constructor without arguments to be named in @ClusterTest; "
                    + "an entity with arguments is added in a NodeSetup");
        }
    }

    private static <T> T instantiate(Class<T> type) {
        try {
            Constructor<T> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor.newInstance();
        } catch (InvocationTargetException thrown) {
            throw new IllegalStateException("the constructor of " + type.getName() + " failed", thrown.getCause());
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Failed to instantiate " + type.getName() + ": " + failure, failure);
        }
    }
}
