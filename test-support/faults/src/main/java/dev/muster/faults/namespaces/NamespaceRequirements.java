package dev.muster.faults.namespaces;

import com.sun.jna.Native;
import dev.muster.faults.machine.LinuxCapability;
import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks whether this machine meets the requirements of {@link NamespaceNetwork}. */
final class NamespaceRequirements {
    private NamespaceRequirements() {}

    /**
     * Returns the first unmet requirement, phrased to follow "because". Each check runs only if the previous ones
     * passed.
     */
    static Optional<String> findUnmet() {
        if (!System.getProperty("os.name").equals("Linux")) {
            return Optional.of("network namespaces need Linux, and this is " + System.getProperty("os.name"));
        }
        if (!isRoot()) {
            return Optional.of("network namespaces need root");
        }
        for (String program : List.of("ip", "unshare", "nsenter", "cat")) {
            if (SystemProgram.find(program).isEmpty()) {
                return Optional.of("the command " + program + " is not installed");
            }
        }
        return checkCapabilities(LinuxCapability.PROC_SELF_STATUS)
                .or(NamespaceRequirements::checkJna)
                .or(NamespaceRequirements::checkTunDevice)
                .or(NamespaceRequirements::checkUnshare);
    }

    private static boolean isRoot() {
        try {
            return Integer.valueOf(0).equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
        } catch (IOException | UnsupportedOperationException noProc) {
            return false;
        }
    }

    /** Inside a container, even root may lack the capabilities. */
    static Optional<String> checkCapabilities(Path statusFile) {
        return Stream.of(LinuxCapability.values())
                .filter(capability -> !capability.isEffectiveIn(statusFile))
                .findFirst()
                .map(capability -> "root lacks " + capability + " here");
    }

    private static Optional<String> checkJna() {
        try {
            LibC.lastError();
            return Native.SIZE_T_SIZE == Long.BYTES ? Optional.empty() : Optional.of("this is not a 64-bit JVM");
        } catch (LinkageError failure) {
            return Optional.of("native access through JNA failed: " + failure.getMessage());
        }
    }

    private static Optional<String> checkTunDevice() {
        try (FileChannel device = FileChannel.open(
                Path.of(TunDevice.CLONE_DEVICE_PATH), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return device.isOpen()
                    ? Optional.empty()
                    : Optional.of(TunDevice.CLONE_DEVICE_PATH + " was closed immediately after it was opened");
        } catch (IOException failure) {
            return Optional.of(TunDevice.CLONE_DEVICE_PATH + " cannot be opened: " + failure);
        }
    }

    private static Optional<String> checkUnshare() {
        try {
            CheckedCommand.run(
                    CheckedCommand.commandLine(
                            "unshare",
                            "--net",
                            "--",
                            CheckedCommand.commandLine("cat").get(0)),
                    "");
            return Optional.empty();
        } catch (IOException failure) {
            return Optional.of(String.valueOf(failure.getMessage()));
        }
    }
}
