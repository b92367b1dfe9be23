package dev.muster.testkit;

import java.util.List;

/** How nodes log when the project does not say: Logback's own default prints every debug line. */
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

    /** Lets this JVM, which has not logged yet, read a file of settings as the nodes will, whichever theirs is. */
    static void configureForWarmup() {
        System.setProperty(CONFIG_PROPERTY, CONFIG_RESOURCE);
    }
}
