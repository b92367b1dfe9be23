package dev.muster.runtime.startup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.muster.runtime.StartFailure;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the process's limit on open file descriptors at startup. Java would otherwise report a shortage as missing
 * classes.
 */
final class FileDescriptorLimit {
    /** A single node uses about 90 descriptors, mostly for jars, and about ten more for each other member. */
    static final int MIN_OPEN_FILES = 128;

    private static final String LIMITS_FILE = "/proc/self/limits";
    private static final Pattern OPEN_FILES_LINE = Pattern.compile("(?m)^Max open files +([0-9]+) .*$");

    private FileDescriptorLimit() {}

    /**
     * Checks the limit, if the operating system exposes it.
     *
     * @throws StartFailure if the limit is too low for a node
     */
    static void requireEnough() {
        // Files.readString would need another descriptor to load a native library.
        try (InputStream limits = new FileInputStream(LIMITS_FILE)) {
            requireEnough(new String(limits.readAllBytes(), US_ASCII));
        } catch (IOException ignored) {
            // Only Linux has this file.
        }
    }

    static void requireEnough(String limits) {
        Matcher limit = OPEN_FILES_LINE.matcher(limits);
        if (limit.find() && Long.parseLong(limit.group(1)) < MIN_OPEN_FILES) {
            throw new StartFailure("this process may open only " + limit.group(1)
                    + " files and connections, but a node needs at least " + MIN_OPEN_FILES
                    + ", and more with many members or clients; raise the limit, for example with ulimit -n "
                    + "4096, or LimitNOFILE=4096 in a systemd unit");
        }
    }
}
