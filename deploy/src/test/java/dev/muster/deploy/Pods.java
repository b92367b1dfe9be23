package dev.muster.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Runs the manifests' container as local processes. Each pod gets a new loopback address.
 *
 * <p>The environment variables change only in these ways: ports become free ports, volumes become test directories,
 * the store is a server of the test, and the pod's address replaces the wildcard address.
 */
final class Pods implements AutoCloseable {
    static final String SECRET = "not-a-secret-at-all";

    private final Manifests manifests;
    private final Path folder;
    private final Store store;
    private final Map<String, String> freePorts = new HashMap<>();
    private final List<Pod> running = new CopyOnWriteArrayList<>();
    private int started;

    record Pod(String address, Process process, Path log) {}

    /**
     * The store's address in the manifests, the address that replaces it, and the JVM flags that a pod needs for it.
     */
    record Store(String manifestAddress, String address, List<String> flags) {}

    Pods(Manifests manifests, Path folder, Store store) throws IOException {
        this.manifests = manifests;
        this.folder = folder;
        this.store = store;
        for (ContainerPort port : manifests.container().getPorts()) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                freePorts.put(port.getContainerPort().toString(), String.valueOf(free.getLocalPort()));
            }
        }
    }

    /** Returns the directory that backs a volume, creating it if needed. */
    Path volume(String name) throws IOException {
        return Files.createDirectories(folder.resolve(name));
    }

    String port(IntOrString name) {
        return freePorts.get(String.valueOf(manifests.port(name)));
    }

    Pod start() throws IOException {
        String address = "127.0.73." + ++started;
        Path log = Files.createDirectories(Path.of("target", "pods")).resolve(address + ".log");
        ProcessBuilder command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:MaxRAM=1g",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Shop.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        command.command().addAll(1, store.flags());
        command.environment().clear();
        manifests
                .environment(address, SECRET)
                .forEach((name, value) -> command.environment().put(name, here(value, address)));
        Pod pod = new Pod(address, command.start(), log);
        running.add(pod);
        return pod;
    }

    /** Runs the schema step to its end. */
    void applySchema() throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(Manifests.schemaPod().getContainers().get(0).getCommand().stream()
                        .map(word -> word.replace("java -cp /shop.jar", "\"$JAVA_HOME/bin/java\""))
                        .toList())
                .redirectErrorStream(true);
        command.environment().clear();
        command.environment().put("JAVA_HOME", System.getProperty("java.home"));
        command.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        manifests.environment("", SECRET).forEach((name, value) -> {
            if (name.contains("POSTGRESQL")) {
                command.environment().put(name, here(value, ""));
            }
        });
        Process step = command.start();
        String output = new String(step.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(step.waitFor()).as(output).isZero();
    }

    /** Sends SIGTERM, waits for the process to exit, and returns its exit code. */
    int delete(Pod pod) throws IOException, InterruptedException {
        pod.process().destroy();
        assertThat(pod.process().waitFor(manifests.pod().getTerminationGracePeriodSeconds(), TimeUnit.SECONDS))
                .as("the end within the grace period")
                .isTrue();
        running.remove(pod);
        return pod.process().exitValue();
    }

    @Override
    public void close() {
        running.forEach(pod -> pod.process().destroyForcibly().onExit().join());
    }

    private String here(String value, String address) {
        for (VolumeMount mount : manifests.container().getVolumeMounts()) {
            if ((value + "/").startsWith(mount.getMountPath() + "/")) {
                return folder.resolve(mount.getName())
                        + value.substring(mount.getMountPath().length());
            }
        }
        return freePorts
                .getOrDefault(value, value)
                .replace("0.0.0.0", address)
                .replace("sslrootcert=/etc/muster", "sslrootcert=" + folder)
                .replace(store.manifestAddress(), store.address());
    }
}
