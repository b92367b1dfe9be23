package dev.muster.testkit.process;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The command prefix and extra environment variables with which a JVM is started.
 *
 * <p>A prefix must exec the rest of the command in its own process, as {@code nsenter} does without {@code --fork}, so
 * that the started process is the JVM and signals reach it.
 *
 * @param commandPrefix for example {@code nsenter --net --target 4711 --}, or empty to run the JVM directly
 * @param environment variables that are added to or override those of this JVM
 */
public record ProcessEnvironment(List<String> commandPrefix, Map<String, String> environment) {
    /** Runs the JVM directly, with the environment of this JVM. */
    public static final ProcessEnvironment INHERITED = new ProcessEnvironment(List.of(), Map.of());

    public ProcessEnvironment {
        commandPrefix = List.copyOf(commandPrefix);
        environment = java.util.Collections.unmodifiableMap(new TreeMap<>(environment));
    }

    /** Returns a copy in which the variable is added or replaced. */
    public ProcessEnvironment withVariable(String variable, String value) {
        Map<String, String> variables = new TreeMap<>(environment);
        variables.put(variable, value);
        return new ProcessEnvironment(commandPrefix, variables);
    }
}
