package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.testkit.control.AsyncDeliveryQueue;
import dev.muster.testkit.control.ControlChannel;
import dev.muster.testkit.stall.StallMonitor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Forks one JVM and waits until it has connected to its control socket. */
final class JvmForker {
    private final JvmLaunchSpec launch;
    private final JvmStartupOptions startupOptions;
    private final Path socket;
    private final StallMonitor stallMonitor;

    /**
     * Creates a forker for one launch.
     *
     * @param socket the path of the control socket, which is created for the launch and deleted once the JVM has
     *     connected
     */
    JvmForker(JvmLaunchSpec launch, JvmStartupOptions startupOptions, Path socket, StallMonitor stallMonitor) {
        this.launch = launch;
        this.startupOptions = startupOptions;
        this.socket = socket;
        this.stallMonitor = stallMonitor;
    }

    /**
     * Forks the JVM and waits for its connection.
     *
     * @param onForked receives the process before it has connected
     * @throws StartException if the JVM exited before connecting or timed out; it has been killed
     */
    <T extends AutoCloseable> JvmProcess<T> forkAndAwaitConnection(Consumer<ChildJvm> onForked) throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket));
            ChildJvm jvm = startProcess();
            onForked.accept(jvm);
            return new JvmProcess<>(launch, jvm, accept(server, jvm), stallMonitor);
        } finally {
            Files.deleteIfExists(socket);
        }
    }

    private ChildJvm startProcess() throws IOException {
        boolean isDebugged = Debugging.isEnabledFor(launch.name());
        int port = isDebugged ? Debugging.findFreePort() : 0;
        ChildJvm jvm = ChildJvm.start(
                launch.name(),
                buildCommand(isDebugged ? List.of(Debugging.jdwpFlag(port)) : List.of()),
                createOutput());
        if (isDebugged) {
            System.err.println(
                    Debugging.attachInstructions(launch, jvm.process().pid(), port));
            // A process suspended by a debugger does not notice that its control socket has closed.
            jvm.killOnParentDeath();
        }
        return jvm;
    }

    private ProcessBuilder buildCommand(List<String> extraFlags) {
        List<String> flags = new ArrayList<>(startupOptions.flagsFor(launch));
        flags.addAll(extraFlags);
        ProcessBuilder command = ChildJvm.processBuilder(
                flags, startupOptions.classPath(), ForkedJvmMain.class.getName(), List.of(socket.toString()));
        command.command().addAll(0, launch.processEnvironment().commandPrefix());
        Debugging.removeDebuggerOptions(command.environment());
        command.environment().putAll(launch.processEnvironment().environment());
        return command.redirectErrorStream(true);
    }

    /**
     * Timestamps each line on arrival and queues it for the listener, so that a slow listener does not delay the log
     * file.
     */
    private JvmOutputReader createOutput() throws IOException {
        record Line(long nanos, String text) {}
        AsyncDeliveryQueue<Line> lines = new AsyncDeliveryQueue<>(
                "output of " + launch.name(),
                line -> line.text().length() + Long.BYTES,
                dropped -> new Line(System.nanoTime(), "(" + dropped + " lines left out, see the log)"),
                line -> launch.outputListener().onLine(launch.name(), line.nanos(), line.text()));
        JvmOutputReader output = JvmOutputReader.loggedTo(
                launch.log(), text -> lines.offer(new Line(System.nanoTime(), text)), lines::close);
        lines.start();
        return output;
    }

    /**
     * Waits for the process to connect. If it exits or times out first, the server socket is closed to unblock this
     * thread.
     */
    private ControlChannel accept(ServerSocketChannel server, ChildJvm jvm) throws IOException {
        CompletableFuture<Void> closeOnExitOrTimeout = jvm.process()
                .onExit()
                .orTimeout(Debugging.effectiveTimeout(Conductor.START_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS)
                .handle((ended, timeout) -> {
                    closeQuietly(server);
                    return null;
                });
        try {
            return new ControlChannel(server.accept());
        } catch (ClosedChannelException neverConnected) {
            jvm.kill();
            throw new StartException(
                    jvm + " never connected; " + JvmProcess.describeLogEnd(launch.log()), neverConnected);
        } finally {
            closeOnExitOrTimeout.cancel(false);
        }
    }

    private static void closeQuietly(ServerSocketChannel server) {
        try {
            server.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
