package dev.muster.testkit.process;

import dev.muster.testkit.classpath.ClassPathOverlay;
import dev.muster.testkit.control.EventListener;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * How one JVM is to be forked.
 *
 * @param name how messages and threads call the process
 * @param log the file that gets its output, appended to if it exists
 * @param flags JVM flags beyond the kit's own, last so that they win
 * @param processEnvironment where and with what it runs
 * @param features what it is given for faults that cannot be prepared later
 * @param overlay classes of its own
 * @param outputListener told its output, line by line
 * @param eventListener told what it pushes, from the first event on
 */
public record JvmLaunchSpec(
        String name,
        Path log,
        List<String> flags,
        ProcessEnvironment processEnvironment,
        Set<LaunchFeature> features,
        ClassPathOverlay overlay,
        OutputListener outputListener,
        EventListener eventListener) {
    /** Checks the name and copies the collections. */
    public JvmLaunchSpec {
        if (name.isBlank()) {
            throw new IllegalArgumentException("name must not be blank, was '" + name + "'");
        }
        flags = List.copyOf(flags);
        EnumSet<LaunchFeature> sorted = EnumSet.noneOf(LaunchFeature.class);
        sorted.addAll(features);
        features = Collections.unmodifiableSet(sorted);
    }

    /** A plain launch: no flags, beside this JVM, nobody listens. */
    public static JvmLaunchSpec of(String name, Path log) {
        return new JvmLaunchSpec(
                name,
                log,
                List.of(),
                ProcessEnvironment.INHERITED,
                Set.of(),
                ClassPathOverlay.NONE,
                OutputListener.NO_OP,
                EventListener.NO_OP);
    }

    /** This launch with these flags. */
    public JvmLaunchSpec withFlags(List<String> jvmFlags) {
        return new JvmLaunchSpec(
                name, log, jvmFlags, processEnvironment, features, overlay, outputListener, eventListener);
    }

    /** This launch at that place. */
    public JvmLaunchSpec withProcessEnvironment(ProcessEnvironment newEnvironment) {
        return new JvmLaunchSpec(name, log, flags, newEnvironment, features, overlay, outputListener, eventListener);
    }

    /** This launch with that equipment. */
    public JvmLaunchSpec withFeatures(LaunchFeature... newFeatures) {
        return new JvmLaunchSpec(
                name, log, flags, processEnvironment, Set.of(newFeatures), overlay, outputListener, eventListener);
    }

    /** This launch with these classes before those of the test. */
    public JvmLaunchSpec withOverlay(ClassPathOverlay newOverlay) {
        return new JvmLaunchSpec(
                name, log, flags, processEnvironment, features, newOverlay, outputListener, eventListener);
    }

    /** This launch with that listener of its output. */
    public JvmLaunchSpec withOutputListener(OutputListener listener) {
        return new JvmLaunchSpec(name, log, flags, processEnvironment, features, overlay, listener, eventListener);
    }

    /** This launch with that listener of its events. */
    public JvmLaunchSpec withEventListener(EventListener listener) {
        return new JvmLaunchSpec(name, log, flags, processEnvironment, features, overlay, outputListener, listener);
    }
}
