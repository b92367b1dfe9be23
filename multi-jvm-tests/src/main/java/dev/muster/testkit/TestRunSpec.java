package dev.muster.testkit;

import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.network.DeclaredFaults;
import dev.muster.testkit.network.NetworkChoice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The specification of one run of a test method, derived from its annotations and the {@code cluster.*} options.
 *
 * @param settings the settings of the cluster
 * @param modes the network modes that may be used
 * @param plan the generated or supplied plan of a {@link ClusterProperty}; null for other tests
 * @param rerun builds the command that reruns the test
 * @param stallBound the shortest host stall that invalidates the run
 * @param onStall how an invalidated run is reported
 */
record TestRunSpec(
        ClusterSettings settings,
        List<NetworkMode> modes,
        @Nullable FaultPlan plan,
        RerunCommand rerun,
        Duration stallBound,
        StallGuard.Policy onStall) {
    static final String SEED_OPTION = "cluster.seed";
    static final String PLAN_OPTION = "cluster.plan";
    private static final String NETWORK_OPTION = "cluster.network";
    private static final String STALL_BOUND_OPTION = "cluster.stall-bound";
    private static final String ON_STALL_OPTION = "cluster.on-stall";
    private static final int MAX_DRAWS = 1_000;
    /** Matches the invocation number in the unique id of a repeated or parameterized method or class. */
    private static final Pattern INVOCATION_NUMBER = Pattern.compile("invocation:#(\\d+)]");

    static TestRunSpec of(ExtensionContext context) {
        ClusterTest test = findClusterTest(context);
        Method method = context.getRequiredTestMethod();
        ClusterProperty property = method.getAnnotation(ClusterProperty.class);
        DeclaredFaults faults = DeclaredFaults.of(test.faults());
        if (property != null) {
            faults = faults.union(DeclaredFaults.of(property.faults()));
        }
        long seed = readOption(context, SEED_OPTION)
                .map(TestRunSpec::parseSeed)
                .orElseGet(() -> ThreadLocalRandom.current().nextLong(1, 1_000_000_000_000L));
        List<NetworkMode> modes = allowedModes(context, test);
        String invocationName = invocationName(context, modes);
        Class<?> type = context.getRequiredTestClass();
        ClusterSettings settings = ClusterSettings.of(
                test,
                type.getSimpleName() + "." + invocationName,
                faults,
                seed,
                TestDirectories.forTest(type.getName() + "." + invocationName),
                readOption(context, ClusterSchema.OPTION)
                        .map(ClusterSchema::newIn)
                        .orElse(null));
        FaultPlan plan = property == null ? null : loadOrGeneratePlan(context, property, settings);
        RerunCommand rerun = new RerunCommand(type.getName(), method.getName(), givenStallOptions(context));
        Duration bound = DurationOptionParser.parse(
                STALL_BOUND_OPTION, readOption(context, STALL_BOUND_OPTION).orElse("2s"));
        StallGuard.Policy onStall =
                parseStallPolicy(readOption(context, ON_STALL_OPTION).orElse("abort"));
        return new TestRunSpec(settings, modes, plan, rerun, bound, onStall);
    }

    private static List<String> givenStallOptions(ExtensionContext context) {
        return Stream.of(STALL_BOUND_OPTION, ON_STALL_OPTION)
                .flatMap(name -> readOption(context, name).map(value -> name + "=" + value.strip()).stream())
                .toList();
    }

    /** Returns a copy with another plan and its own directory. */
    TestRunSpec forShrinkAttempt(int number, FaultPlan attemptPlan) {
        return new TestRunSpec(settings.withSuffix("-try" + number), modes, attemptPlan, rerun, stallBound, onStall);
    }

    /** Reads an option from a system property or JUnit configuration parameter. */
    static Optional<String> readOption(ExtensionContext context, String name) {
        return context.getConfigurationParameter(name).filter(text -> !text.isBlank());
    }

    /** Finds the annotation on the method, its class or an enclosing class. */
    static ClusterTest findClusterTest(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), ClusterTest.class)
                .or(() -> AnnotationSupport.findAnnotation(
                        context.getRequiredTestClass(), ClusterTest.class, context.getEnclosingTestClasses()))
                .orElseThrow(() -> new IllegalStateException(context.getRequiredTestClass() + " lacks @ClusterTest"));
    }

    static StallGuard.Policy parseStallPolicy(String text) {
        return switch (text.strip()) {
            case "abort" -> StallGuard.Policy.ABORT;
            case "fail" -> StallGuard.Policy.FAIL;
            default ->
                throw new IllegalArgumentException(ON_STALL_OPTION + " must be abort or fail, was '" + text + "'");
        };
    }

    private static long parseSeed(String text) {
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException malformed) {
            throw new IllegalArgumentException(SEED_OPTION + " must be a whole number, was '" + text + "'", malformed);
        }
    }

    private static List<NetworkMode> allowedModes(ExtensionContext context, ClusterTest test) {
        List<NetworkMode> allowed = AnnotationSupport.isAnnotated(context.getRequiredTestMethod(), EveryNetwork.class)
                ? List.of(EveryNetworkInvocations.modes(test).get(invocationNumber(context) - 1))
                : List.of(test.network());
        return NetworkChoice.candidateModes(
                allowed, readOption(context, NETWORK_OPTION).orElse("auto"));
    }

    /** Returns the method name followed by any invocation numbers, with those of parameterized classes first. */
    private static String invocationName(ExtensionContext context, List<NetworkMode> modes) {
        Method method = context.getRequiredTestMethod();
        List<String> name = new ArrayList<>(List.of(method.getName()));
        INVOCATION_NUMBER.matcher(context.getUniqueId()).results().forEach(run -> name.add(run.group(1)));
        if (AnnotationSupport.isAnnotated(method, EveryNetwork.class) && modes.size() == 1) {
            name.set(name.size() - 1, NetworkChoice.optionValue(modes.get(0)));
        }
        return String.join("-", name);
    }

    /** Returns the invocation number of a repeated method, starting at 1. */
    private static int invocationNumber(ExtensionContext context) {
        return INVOCATION_NUMBER
                .matcher(context.getUniqueId())
                .results()
                .mapToInt(run -> Integer.parseInt(run.group(1)))
                .reduce(0, (before, last) -> last);
    }

    private static FaultPlan loadOrGeneratePlan(
            ExtensionContext context, ClusterProperty property, ClusterSettings settings) {
        Optional<String> file = readOption(context, PLAN_OPTION);
        if (file.isPresent()) {
            return readPlan(TestDirectories.moduleDirectory().resolve(file.orElseThrow()));
        }
        Set<FaultKind> kinds = DeclaredFaults.of(property.faults()).kinds();
        Duration duration = DurationOptionParser.parse("duration of @ClusterProperty", property.duration());
        return generatePlan(settings.seed(), settings.initialNodeNames(), duration, kinds);
    }

    /**
     * Generates the plan for {@code seed}. Short faults move no entity, so further plans are drawn until one has a
     * crash or a long fault. If the kinds allow neither, any plan with a fault will do.
     */
    static FaultPlan generatePlan(long seed, List<String> names, Duration duration, Set<FaultKind> kinds) {
        List<FaultPlan> plans = LongStream.concat(LongStream.of(seed), new SplittableRandom(seed).longs(MAX_DRAWS))
                .mapToObj(each -> FaultPlan.random(each, names, duration.toNanos(), kinds))
                .filter(plan -> !plan.faults().isEmpty())
                .toList();
        return plans.stream()
                .filter(plan -> plan.faults().stream().anyMatch(fault -> canCauseFailover(fault, duration)))
                .findFirst()
                .or(() -> plans.stream().findFirst())
                .orElseThrow(() -> new IllegalArgumentException(
                        "faults of @ClusterProperty must include one for " + names.size() + " nodes, were " + kinds));
    }

    private static boolean canCauseFailover(Fault fault, Duration planDuration) {
        FaultKind kind = fault.effect().kind();
        return kind == FaultKind.CRASH
                || kind == FaultKind.RESTART
                || fault.durationNanos() >= planDuration.toNanos() / 4;
    }

    private static FaultPlan readPlan(Path file) {
        try {
            return FaultPlan.parse(Files.readString(file));
        } catch (IOException failure) {
            throw new UncheckedIOException(PLAN_OPTION + " must be a file with a plan, was " + file, failure);
        }
    }
}
