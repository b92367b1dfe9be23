package dev.muster.testkit.process;

import dev.muster.testkit.classpath.ClassPathOverlay;
import dev.muster.testkit.control.EventListener;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Specifies how one JVM is forked.
 *
 * @param name the name of the process in messages and thread names
 * @param log the file to which its output is appended
 * @param flags additional JVM options, which follow the kit's own and therefore override them
 * @param processEnvironment its command prefix and environment variables
 * @param features the capabilities that must be enabled at launch
 * @param overlay classes that take precedence over the test's class path
 * @param outputListener receives each line of its output
 * @param eventListener receives every event that it pushes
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
    public JvmLaunchSpec {
        if (name.isBlank()) {
            throw new IllegalArgumentException("name must not be blank, was '" + name + "'");
        }
        flags = List.copyOf(flags);
        EnumSet<LaunchFeature> sorted = EnumSet.noneOf(LaunchFeature.class);
        sorted.addAll(features);
        features = Collections.unmodifiableSet(sorted);
    }

    /** Returns a specification with no extra options, overlay or listeners. */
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

    public JvmLaunchSpec withFlags(List<String> jvmFlags) {
        return new JvmLaunchSpec(
                name, log, jvmFlags, processEnvironment, features, overlay, outputListener, eventListener);
    }

    public JvmLaunchSpec withProcessEnvironment(ProcessEnvironment newEnvironment) {
        return new JvmLaunchSpec(name, log, flags, newEnvironment, features, overlay, outputListener, eventListener);
    }

    public JvmLaunchSpec withFeatures(LaunchFeature... newFeatures) {
        return new JvmLaunchSpec(
                name, log, flags, processEnvironment, Set.of(newFeatures), overlay, outputListener, eventListener);
    }

    public JvmLaunchSpec withOverlay(ClassPathOverlay newOverlay) {
        return new JvmLaunchSpec(
                name, log, flags, processEnvironment, features, newOverlay, outputListener, eventListener);
    }

    public JvmLaunchSpec withOutputListener(OutputListener listener) {
        return new JvmLaunchSpec(name, log, flags, processEnvironment, features, overlay, listener, eventListener);
    }

    public JvmLaunchSpec withEventListener(EventListener listener) {
        return new JvmLaunchSpec(name, log, flags, processEnvironment, features, overlay, outputListener, listener);
    }
}
