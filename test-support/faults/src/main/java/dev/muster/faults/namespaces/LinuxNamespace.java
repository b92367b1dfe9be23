package dev.muster.faults.namespaces;

import dev.muster.faults.machine.SystemProgram;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A network namespace without a name, which lives as long as a process in it. Here that is a {@code cat} whose input only
 * this JVM can write: when this JVM is gone, however it went, {@code cat} comes to its end.
 */
final class LinuxNamespace implements AutoCloseable {
    private static final String READY_TOKEN = "here";

    private final Process holder;

    private LinuxNamespace(Process holder) {
        this.holder = holder;
    }

    /** Makes one; it has nothing but a loopback device that is down. */
    static LinuxNamespace create() throws IOException {
        List<String> command = CheckedCommand.commandLine(
                "unshare", "--net", "--", CheckedCommand.commandLine("cat").get(0));
        Process holder = new ProcessBuilder(command).redirectErrorStream(true).start();
        boolean isReady = false;
        try {
            // unshare becomes cat, with the same process id, once it is in the new namespace; only cat gives back the
            // sign.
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

    /** The words before a command that is to run in it, with the process id of the command itself. */
    List<String> commandPrefix() throws IOException {
        return CheckedCommand.commandLine("nsenter", "--target", Long.toString(holder.pid()), "--net", "--");
    }

    /** Takes the device and makes it the way to all other nodes; {@code address} with the length of the prefix. */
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
