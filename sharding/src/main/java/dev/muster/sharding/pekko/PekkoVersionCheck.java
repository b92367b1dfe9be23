package dev.muster.sharding.pekko;

import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.pekko.Version;

/**
 * Refuses the Pekko versions on which entities would fail with an obscure error. Those before 1.2 lack settings that
 * Muster reads, and Pekko is binary compatible only within a major version.
 */
public final class PekkoVersionCheck {
    /** Does not match a custom build without a version number, which may work. */
    private static final Pattern UNSUPPORTED = Pattern.compile("(?:1\\.[01]|(?!1\\.)\\d+\\.\\d+)(?:\\D.*)?");

    private PekkoVersionCheck() {}

    /**
     * Checks the Pekko on the class path.
     *
     * @param refusal creates the exception that is thrown if Muster cannot run on it, from its message
     */
    public static void requireSupported(Function<String, RuntimeException> refusal) {
        requireSupported(Version.current(), refusal);
    }

    static void requireSupported(String version, Function<String, RuntimeException> refusal) {
        if (UNSUPPORTED.matcher(version).matches()) {
            throw refusal.apply("Pekko " + version + " is on the class path, but Muster works only with Pekko 1.2 "
                    + "and later 1.x versions; give all Pekko modules one such version, for example by importing "
                    + "muster-bom before any other BOM that manages Pekko");
        }
    }
}
