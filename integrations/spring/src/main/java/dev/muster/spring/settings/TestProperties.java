package dev.muster.spring.settings;

/** The internal properties by which the test slice configures the auto-configuration. */
public final class TestProperties {
    /** Whether a node starts. If false, the context provides the node's builder instead. */
    public static final String START_NODE = "spring.test.muster.start-node";

    private TestProperties() {}
}
