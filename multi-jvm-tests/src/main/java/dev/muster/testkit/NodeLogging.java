package dev.muster.testkit;

import java.util.List;

/** Gives nodes a Logback configuration if the project has none, because Logback's default prints every DEBUG line. */
final class NodeLogging {
    private static final String CONFIG_PROPERTY = "logback.configurationFile";
    private static final String CONFIG_RESOURCE = "dev/muster/testkit/node-logback.xml";

    private NodeLogging() {}

    static List<String> jvmFlags() {
        ClassLoader loader = NodeLogging.class.getClassLoader();
        boolean configured =
                loader.getResource("logback-test.xml") != null || loader.getResource("logback.xml") != null;
        return configured ? List.of() : List.of("-D" + CONFIG_PROPERTY + "=" + CONFIG_RESOURCE);
    }

    /** Makes this JVM parse a Logback configuration file, as the nodes will. Call it before anything is logged. */
    static void configureForWarmup() {
        System.setProperty(CONFIG_PROPERTY, CONFIG_RESOURCE);
    }
}
