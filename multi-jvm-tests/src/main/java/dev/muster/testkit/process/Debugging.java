package dev.muster.testkit.process;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Supports debugging forked JVMs. The system property {@code cluster.debug} of the test's JVM names the processes to
 * debug, as in {@code -Dcluster.debug=n2} or {@code -Dcluster.debug=n1,n2}. Each of them starts suspended and listens
 * on a free loopback port, which is printed to {@link System#err}. While the property is set, or if the test's JVM
 * itself runs under a debugger, starts and calls in this package do not time out, and other deadlines should be
 * suspended too.
 */
public final class Debugging {
    public static final String PROPERTY = "cluster.debug";

    private static final Duration UNLIMITED = Duration.ofDays(365);

    /** Matches the JVM option that enables a debugger, and captures its settings. */
    private static final Pattern JDWP_OPTION = Pattern.compile("-(?:agentlib:jdwp=|Xrunjdwp:)(\\S*)");
    /** The environment variables that hold JVM options, which child processes inherit. */
    private static final List<String> JVM_OPTION_VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final boolean HAS_DEBUGGER =
            hasDebugger(ManagementFactory.getRuntimeMXBean().getInputArguments());

    private Debugging() {}

    /** Returns whether this JVM or a forked one is being debugged, in which case deadlines are suspended. */
    public static boolean isActive() {
        return HAS_DEBUGGER || isEnabledForAnyProcess();
    }

    /** Returns whether any forked process is configured to wait for a debugger. */
    static boolean isEnabledForAnyProcess() {
        return !debuggedProcessNames().isEmpty();
    }

    /**
     * Returns whether a JVM with these options starts with a debugger attached, because it connects to one or waits for
     * one. A JVM that only listens may never be debugged.
     */
    static boolean hasDebugger(List<String> options) {
        return options.stream()
                .map(JDWP_OPTION::matcher)
                .filter(Matcher::matches)
                .anyMatch(agent -> {
                    List<String> settings = List.of(agent.group(1).split(","));
                    return !settings.contains("server=y") || !settings.contains("suspend=n");
                });
    }

    /**
     * Removes this JVM's debugger options from a child's environment, because the child could not use the same address.
     */
    static void removeDebuggerOptions(Map<String, String> environment) {
        JVM_OPTION_VARIABLES.forEach(variable -> environment.computeIfPresent(
                variable, (name, options) -> JDWP_OPTION.matcher(options).replaceAll("")));
    }

    public static boolean isEnabledFor(String processName) {
        return debuggedProcessNames().contains(processName);
    }

    private static List<String> debuggedProcessNames() {
        return Arrays.stream(System.getProperty(PROPERTY, "").split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
    }

    /** Returns {@code timeout}, or one year while debugging. */
    public static Duration effectiveTimeout(Duration timeout) {
        return isActive() ? UNLIMITED : timeout;
    }

    static int findFreePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return probe.getLocalPort();
        }
    }

    static String jdwpFlag(int port) {
        return "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y,address=127.0.0.1:" + port;
    }

    /** Returns instructions for attaching a debugger to the process. */
    static String attachInstructions(JvmLaunchSpec launch, long pid, int port) {
        String message = launch.name() + " waits for a debugger at 127.0.0.1:" + port;
        if (launch.processEnvironment().commandPrefix().isEmpty()) {
            return message;
        }
        String nsenterPrefix = "nsenter --net --target " + pid + " -- ";
        return message + " in its own network; reach it by\n  " + nsenterPrefix + "jdb -attach 127.0.0.1:" + port
                + "\nor, from a debugger here, through\n  socat TCP-LISTEN:" + port
                + ",bind=127.0.0.1,reuseaddr,fork EXEC:\"" + nsenterPrefix + "socat STDIO TCP:127.0.0.1:" + port + "\"";
    }
}
