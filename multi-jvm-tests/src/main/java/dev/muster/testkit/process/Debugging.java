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
 * Processes that wait for a debugger: those named in the system property {@code cluster.debug} of the test's JVM, as in
 * {@code -Dcluster.debug=n2} or {@code -Dcluster.debug=n1,n2}. Each is started suspended, listening on a free port of the
 * loopback address, which is printed to {@link System#err}. As long as the property is set, or if the test's JVM itself was
 * started with a debugger, no start and no call of this package times out, and other deadlines should not either.
 */
public final class Debugging {
    /** The system property's name. */
    public static final String PROPERTY = "cluster.debug";

    private static final Duration UNLIMITED = Duration.ofDays(365);

    /** The option that gives a JVM a debugger, with its settings. */
    private static final Pattern JDWP_OPTION = Pattern.compile("-(?:agentlib:jdwp=|Xrunjdwp:)(\\S*)");
    /** What holds options of a JVM beside its command line; its children inherit it. */
    private static final List<String> JVM_OPTION_VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final boolean HAS_DEBUGGER =
            hasDebugger(ManagementFactory.getRuntimeMXBean().getInputArguments());

    private Debugging() {}

    /** Whether this JVM or a process is being debugged, so that deadlines mean nothing. */
    public static boolean isActive() {
        return HAS_DEBUGGER || isEnabledForAnyProcess();
    }

    /** Whether some process is to wait for a debugger when it starts. */
    static boolean isEnabledForAnyProcess() {
        return !debuggedProcessNames().isEmpty();
    }

    /**
     * Whether a JVM with these options has begun with a debugger: it connects to one, or waits until one has connected. One
     * that listens and goes on may do so for ever.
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

    /** Takes the debugger of this JVM out of what a child inherits, which could not listen or connect where this one does. */
    static void removeDebuggerOptions(Map<String, String> environment) {
        JVM_OPTION_VARIABLES.forEach(variable -> environment.computeIfPresent(
                variable, (name, options) -> JDWP_OPTION.matcher(options).replaceAll("")));
    }

    /** Whether the process of that name is to be debugged. */
    public static boolean isEnabledFor(String processName) {
        return debuggedProcessNames().contains(processName);
    }

    private static List<String> debuggedProcessNames() {
        return Arrays.stream(System.getProperty(PROPERTY, "").split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
    }

    /** That timeout, or a year while a process is being debugged. */
    public static Duration effectiveTimeout(Duration timeout) {
        return isActive() ? UNLIMITED : timeout;
    }

    /** A port that is free now. */
    static int findFreePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return probe.getLocalPort();
        }
    }

    static String jdwpFlag(int port) {
        return "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y,address=127.0.0.1:" + port;
    }

    /** What a person needs to know to attach. */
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
