package dev.muster.runtime.node;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** Which Muster this is. */
public final class MusterVersion {
    /** Maven writes it into the jar, and it stays when jars are packed into one, unlike the manifest. */
    private static final String POM_PROPERTIES = "/META-INF/maven/dev.muster/muster-runtime/pom.properties";

    private MusterVersion() {}

    /** The version; that of a build which made no jar is not known. */
    public static String current() {
        try (InputStream in = MusterVersion.class.getResourceAsStream(POM_PROPERTIES)) {
            Properties properties = new Properties();
            if (in != null) {
                properties.load(in);
            }
            return properties.getProperty("version", "(not from a jar)");
        } catch (IOException e) {
            return "(version unreadable)";
        }
    }
}
