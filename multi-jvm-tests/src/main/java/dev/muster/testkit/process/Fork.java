package dev.muster.testkit.process;

import dev.muster.harness.Jvm;
import dev.muster.harness.LogTail;
import dev.muster.harness.Output;
import dev.muster.testkit.control.Delivery;
import dev.muster.testkit.control.FrameChannel;
import dev.muster.testkit.stall.StallWatch;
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
final class Fork {
    private final Launch launch;
    private final Startup startup;
    private final Path socket;
    private final StallWatch stalls;

    /**
     * @param launch what is forked
     * @param startup what all JVMs start with
     * @param socket where it is to connect; made for that, and removed once it has
     * @param stalls told when it stands still
     */
    Fork(Launch launch, Startup startup, Path socket, StallWatch stalls) {
        this.launch = launch;
        this.startup = startup;
        this.socket = socket;
        this.stalls = stalls;
    }

    /**
     * Forks it.
     *
     * @param forked told of the process before it has connected
     * @throws StartException if it ended before it connected, or took too long; it has been killed then
     */
    <T extends AutoCloseable> JvmProcess<T> connect(Consumer<Jvm> forked) throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket));
            Jvm jvm = begin();
            forked.accept(jvm);
            return new JvmProcess<>(launch, jvm, accept(server, jvm), stalls);
        } finally {
            Files.deleteIfExists(socket);
        }
    }

    private Jvm begin() throws IOException {
        boolean isDebugged = Debugging.isOn(launch.name());
        int port = isDebugged ? Debugging.port() : 0;
        Jvm jvm = Jvm.start(launch.name(), command(isDebugged ? List.of(Debugging.flag(port)) : List.of()), output());
        if (isDebugged) {
            System.err.println(Debugging.invitation(launch, jvm.process().pid(), port));
            jvm.killWithThisJvm(); // a process that a debugger holds does not see that its control socket closes
        }
        return jvm;
    }

    private ProcessBuilder command(List<String> moreFlags) {
        List<String> flags = new ArrayList<>(startup.flagsOf(launch));
        flags.addAll(moreFlags);
        ProcessBuilder command =
                Jvm.command(flags, startup.classPath(), NodeProcess.class.getName(), List.of(socket.toString()));
        command.command().addAll(0, launch.placement().commandPrefix());
        Debugging.keepFromChild(command.environment());
        command.environment().putAll(launch.placement().environment());
        return command.redirectErrorStream(true);
    }

    /** Each line is stamped as it comes, and waits for the listener in a queue, so that the log does not. */
    private Output output() throws IOException {
        record Line(long nanos, String text) {}
        Delivery<Line> lines = new Delivery<>(
                "output of " + launch.name(),
                line -> line.text().length() + Long.BYTES,
                dropped -> new Line(System.nanoTime(), "(" + dropped + " lines left out, see the log)"),
                line -> launch.output().line(launch.name(), line.nanos(), line.text()));
        Output output =
                Output.logged(launch.log(), text -> lines.offer(new Line(System.nanoTime(), text)), lines::close);
        lines.start();
        return output;
    }

    /** Waits for the process to connect; the listening socket is closed under it when that can no longer happen. */
    private FrameChannel accept(ServerSocketChannel server, Jvm jvm) throws IOException {
        CompletableFuture<Void> giveUp = jvm.process()
                .onExit()
                .orTimeout(Debugging.patience(Conductor.START_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS)
                .handle((ended, timeout) -> {
                    closeQuietly(server);
                    return null;
                });
        try {
            return new FrameChannel(server.accept());
        } catch (ClosedChannelException neverConnected) {
            jvm.kill();
            throw new StartException(
                    jvm + " never connected; its log ends:\n" + LogTail.of(launch.log(), JvmProcess.TAIL_LINES),
                    neverConnected);
        } finally {
            giveUp.cancel(false);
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
