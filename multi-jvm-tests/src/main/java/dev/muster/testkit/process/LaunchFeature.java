package dev.muster.testkit.process;

/** An optional capability that must be enabled when a JVM is launched, because it cannot be added later. */
public enum LaunchFeature {
    /** An adjustable wall clock; see {@link JvmProcess#clock}. */
    CLOCK
}
