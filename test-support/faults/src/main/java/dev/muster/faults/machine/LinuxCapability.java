package dev.muster.faults.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Linux capabilities that fault injection needs; see capabilities(7). Inside a container, even root may lack them.
 */
public enum LinuxCapability {
    /** Allows configuring network devices, routes and packet filters. */
    CAP_NET_ADMIN(12),
    /** Allows creating namespaces and mounts. */
    CAP_SYS_ADMIN(21);

    /** The file in which the kernel lists the capabilities of this process. */
    public static final Path PROC_SELF_STATUS = Path.of("/proc/self/status");

    private static final Pattern EFFECTIVE_MASK = Pattern.compile("(?m)^CapEff:\\s*([0-9a-f]{1,16})$");

    private final int bit;

    LinuxCapability(int bit) {
        this.bit = bit;
    }

    /** Returns whether this process has the capability. Always false on systems without {@code /proc}. */
    public boolean isEffective() {
        return isEffectiveIn(PROC_SELF_STATUS);
    }

    /** Returns whether the given {@code /proc/PID/status} file lists the capability as effective. */
    public boolean isEffectiveIn(Path statusFile) {
        try {
            Matcher mask = EFFECTIVE_MASK.matcher(Files.readString(statusFile));
            return mask.find() && (Long.parseUnsignedLong(mask.group(1), 16) >> bit & 1) == 1;
        } catch (IOException noProc) {
            return false;
        }
    }
}
