package dev.muster.runtime.startup;

import dev.muster.runtime.StartFailure;
import java.util.regex.Pattern;
import org.apache.pekko.Version;

/**
 * Refuses the Pekko versions on which a node would fail with an obscure error. Those before 1.2 lack settings that
 * Muster reads, and Pekko is binary compatible only within a major version.
 */
final class PekkoVersionCheck {
    /** Does not match a custom build without a version number, which may work. */
    private static final Pattern UNSUPPORTED = Pattern.compile("(?:1\\.[01]|(?!1\\.)\\d+\\.\\d+)(?:\\D.*)?");

    private PekkoVersionCheck() {}

    /**
     * Checks the Pekko on the class path.
     *
     * @throws StartFailure if Muster cannot run on it
     */
    static void requireSupported() {
        requireSupported(Version.current());
    }

    static void requireSupported(String version) {
        if (UNSUPPORTED.matcher(version).matches()) {
            throw new StartFailure("Pekko " + version + " is on the class path, but Muster works only with Pekko 1.2 "
                    + "and later 1.x versions; give all Pekko modules one such version, for example by importing "
                    + "muster-bom before any other BOM that manages Pekko");
        }
    }
}
