package dev.muster.runtime.node;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** Reads the version of the Muster runtime. */
public final class MusterVersion {
    /** Maven writes this file into the jar. Unlike the manifest, it survives when jars are merged into one. */
    private static final String POM_PROPERTIES = "/META-INF/maven/dev.muster/muster-runtime/pom.properties";

    private MusterVersion() {}

    /** Returns the version, or a placeholder if the classes were not loaded from a jar. */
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
