package dev.muster.faults.namespaces;

import dev.muster.faults.machine.SystemProgram;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An unnamed network namespace, which exists as long as a process runs in it. That process is a {@code cat} that reads
 * from this JVM, so it exits when this JVM does, even after SIGKILL.
 */
final class LinuxNamespace implements AutoCloseable {
    private static final String READY_TOKEN = "here";

    private final Process holder;

    private LinuxNamespace(Process holder) {
        this.holder = holder;
    }

    /** Creates a namespace that contains only a loopback device, which is down. */
    static LinuxNamespace create() throws IOException {
        List<String> command = CheckedCommand.commandLine(
                "unshare", "--net", "--", CheckedCommand.commandLine("cat").get(0));
        Process holder = new ProcessBuilder(command).redirectErrorStream(true).start();
        boolean isReady = false;
        try {
            // Once inside the new namespace, unshare execs cat with the same process id. Only cat echoes the token, so
            // the echo proves that the namespace exists.
            String response =
                    CheckedCommand.awaitOutput(command, SystemProgram.readAsync(() -> echoReadyToken(holder)));
            if (!response.equals(READY_TOKEN)) {
                throw new IOException("[" + String.join(" ", command) + "] failed: " + response);
            }
            isReady = true;
            return new LinuxNamespace(holder);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while creating a network namespace", interrupted);
        } finally {
            if (!isReady) {
                holder.destroyForcibly();
            }
        }
    }

    private static String echoReadyToken(Process holder) {
        try {
            BufferedReader response = holder.inputReader(StandardCharsets.UTF_8);
            holder.getOutputStream().write((READY_TOKEN + "\n").getBytes(StandardCharsets.UTF_8));
            holder.getOutputStream().flush();
            return String.valueOf(response.readLine());
        } catch (IOException exited) {
            return String.valueOf(exited.getMessage());
        }
    }

    /**
     * Returns the arguments that run a command in this namespace. The command replaces {@code nsenter} and keeps its
     * process id.
     */
    List<String> commandPrefix() throws IOException {
        return CheckedCommand.commandLine("nsenter", "--target", Long.toString(holder.pid()), "--net", "--");
    }

    /**
     * Moves the device into this namespace and configures it as the route to all other nodes.
     *
     * @param address the node's address in CIDR notation
     */
    void installDevice(TunDevice device, String address, int mtu) throws IOException {
        String name = device.name();
        CheckedCommand.run(
                CheckedCommand.commandLine("ip", "link", "set", "dev", name, "netns", Long.toString(holder.pid())), "");
        List<String> configure = new ArrayList<>(commandPrefix());
        configure.addAll(CheckedCommand.commandLine("ip", "-batch", "-"));
        CheckedCommand.run(
                configure,
                String.join(
                        "\n",
                        "link set dev lo up",
                        "link set dev " + name + " mtu " + mtu + " txqueuelen 4096",
                        "address add " + address + " dev " + name,
                        "link set dev " + name + " up",
                        ""));
    }

    long pid() {
        return holder.pid();
    }

    @Override
    public void close() {
        try {
            holder.getOutputStream().close();
            if (!holder.waitFor(2, TimeUnit.SECONDS)) {
                holder.destroyForcibly();
            }
        } catch (IOException exited) {
            holder.destroyForcibly();
        } catch (InterruptedException interrupted) {
            holder.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
