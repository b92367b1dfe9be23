package dev.muster.runtime.startup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.muster.runtime.StartFailure;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** How many files and connections the system lets this process open at once. Java itself reports a lack of them as missing classes. */
final class OpenFiles {
    /** A node without others has about 90, most of them jars, and some ten more for each other member. */
    static final int LEAST = 128;

    private static final String LIMITS = "/proc/self/limits";
    private static final Pattern LIMIT = Pattern.compile("(?m)^Max open files +([0-9]+) .*$");

    private OpenFiles() {}

    /**
     * Looks at the limit, where the system tells it.
     *
     * @throws StartFailure if it is too low for a node
     */
    static void requireEnough() {
        // Files.readString would open a library for it.
        try (InputStream limits = new FileInputStream(LIMITS)) {
            requireEnough(new String(limits.readAllBytes(), US_ASCII));
        } catch (IOException unknown) {
            // Other systems than Linux have no such file.
        }
    }

    static void requireEnough(String limits) {
        Matcher limit = LIMIT.matcher(limits);
        if (limit.find() && Long.parseLong(limit.group(1)) < LEAST) {
            throw new StartFailure("this process may open only " + limit.group(1)
                    + " files and connections, but a node needs at least " + LEAST
                    + ", and more with many members or clients; raise the limit, such as by ulimit -n 4096, or"
                    + " LimitNOFILE=4096 in a unit of systemd");
        }
    }
}
