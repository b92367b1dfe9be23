package dev.muster.testkit.process;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.harness.LogTail;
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
     * @param launch what is forked
     * @param startupOptions what all JVMs start with
     * @param socket where it is to connect; made for that, and removed once it has
     * @param stallMonitor told when it stands still
     */
    JvmForker(JvmLaunchSpec launch, JvmStartupOptions startupOptions, Path socket, StallMonitor stallMonitor) {
        this.launch = launch;
        this.startupOptions = startupOptions;
        this.socket = socket;
        this.stallMonitor = stallMonitor;
    }

    /**
     * Forks it.
     *
     * @param onForked told of the process before it has connected
     * @throws StartException if it ended before it connected, or took too long; it has been killed then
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
            jvm.killOnParentDeath(); // a process that a debugger holds does not see that its control socket closes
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

    /** Each line is stamped as it comes, and waits for the listener in a queue, so that the log does not. */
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

    /** Waits for the process to connect; the listening socket is closed under it when that can no longer happen. */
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
                    jvm + " never connected; its log ends:\n"
                            + LogTail.readLastLines(launch.log(), JvmProcess.TAIL_LINES),
                    neverConnected);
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
