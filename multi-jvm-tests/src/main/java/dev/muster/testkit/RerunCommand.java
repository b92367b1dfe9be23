package dev.muster.testkit;

import java.util.List;
import java.util.Optional;

/**
 * Builds the Maven command that reruns one test method.
 *
 * @param className the binary name of the test class
 * @param method the name of the test method
 * @param options further options of the run, each as {@code name=value}
 */
record RerunCommand(String className, String method, List<String> options) {
    /**
     * Returns the shell command, which must be run in the module directory.
     *
     * @param seed the seed of the run
     * @param plan the plan file, or empty if the test has no plan
     * @param network the network mode in lowercase, or empty for plain loopback
     */
    String format(long seed, Optional<String> plan, Optional<String> network) {
        String simple = className.substring(className.lastIndexOf('.') + 1);
        String outer = simple.contains("$") ? simple.substring(0, simple.indexOf('$')) : simple;
        // Failsafe runs classes whose names end in IT, and Surefire runs the rest.
        String option = outer.endsWith("IT") ? "-Dit.test=" : "-Dtest=";
        String name = simple + "#" + method;
        StringBuilder command = new StringBuilder("mvn verify ").append(option);
        command.append(name.contains("$") ? "'" + name + "'" : name);
        command.append(" -Dcluster.seed=").append(seed);
        plan.ifPresent(file -> command.append(" -Dcluster.plan=").append(file));
        network.ifPresent(mode -> command.append(" -Dcluster.network=").append(mode));
        options.forEach(each -> command.append(" -D").append(each));
        return command.toString();
    }
}
