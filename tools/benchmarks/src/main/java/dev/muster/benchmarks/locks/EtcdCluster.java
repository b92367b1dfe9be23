package dev.muster.benchmarks.locks;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A three-member etcd cluster on this machine, with default settings. */
final class EtcdCluster implements AutoCloseable {
    private final List<Process> members = new ArrayList<>();

    /** Returns whether the {@code etcd} executable is on the {@code PATH}. */
    static boolean isInstalled() {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, "etcd")));
    }

    /** Returns the first line printed by {@code etcd --version}. */
    static String version() throws IOException {
        try (InputStream out = new ProcessBuilder("etcd", "--version").start().getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .findFirst()
                    .orElse("etcd");
        }
    }

    void start(Path directory, List<Integer> clientPorts, List<Integer> peerPorts) throws IOException {
        String initialCluster =
                peerPorts.stream().map(port -> port + "=" + url(port)).collect(Collectors.joining(","));
        for (int index = 0; index < peerPorts.size(); index++) {
            int peer = peerPorts.get(index);
            members.add(new ProcessBuilder(
                            "etcd",
                            "--name=" + peer,
                            "--data-dir=" + directory.resolve("etcd" + index),
                            "--initial-cluster=" + initialCluster,
                            "--listen-peer-urls=" + url(peer),
                            "--initial-advertise-peer-urls=" + url(peer),
                            "--listen-client-urls=" + url(clientPorts.get(index)),
                            "--advertise-client-urls=" + url(clientPorts.get(index)))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start());
        }
    }

    static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    @Override
    public void close() {
        members.forEach(member -> member.destroyForcibly().onExit().join());
    }
}
