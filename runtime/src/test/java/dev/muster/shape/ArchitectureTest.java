package dev.muster.shape;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.CanBeAnnotated.Predicates.annotatedWith;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.muster.membership.wire.Pure;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Checks the dependency and purity rules across all modules with ArchUnit. */
@Tag("extended")
class ArchitectureTest {
    static final JavaClasses MUSTER = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("dev.muster");

    /** Matches the classes that must be pure: state machines, decision rules and the classes that they use. */
    private static final DescribedPredicate<JavaClass> CORES =
            DescribedPredicate.describe("are cores", coresOf(MUSTER)::contains);

    /** Nested, so that it runs in the JVM that has imported the classes, which takes many seconds. */
    @Nested
    class Threads extends ThreadOwnershipRules {}

    @Test
    void the_rules_cover_every_module() {
        assertThat(MUSTER.stream().map(JavaClass::getPackageName))
                .contains(
                        "dev.muster.membership",
                        "dev.muster.sharding",
                        "dev.muster.entityapi.codec",
                        "dev.muster.entities.entity",
                        "dev.muster.workflows.saga",
                        "dev.muster.sharding.cluster.routing",
                        "dev.muster.crdt",
                        "dev.muster.faults",
                        "dev.muster.persistence",
                        "dev.muster.runtime")
                .doesNotContain("dev.muster.shape");
    }

    @Test
    void pure_classes_use_only_the_jdk_and_muster_values_and_no_blocking_or_io() {
        cores_are_pure(CORES).check(MUSTER);
    }

    @Test
    void pure_classes_use_no_clock_and_no_ambient_randomness() {
        cores_read_no_clock(CORES).check(MUSTER);
    }

    @Test
    void the_components_of_a_state_machine_are_pure_too() {
        assertThat(MUSTER.stream().filter(CORES).map(JavaClass::getName))
                .contains(
                        "dev.muster.membership.swim.Swim",
                        "dev.muster.membership.swim.SuspicionTimers",
                        "dev.muster.membership.downing.KeepMajority",
                        "dev.muster.entities.entity.EvictionHeap",
                        "dev.muster.crdt.AWSet",
                        "dev.muster.faults.FaultPlan")
                .doesNotContain("dev.muster.entities.storage.EventStorage");
    }

    @Test
    void the_purity_rules_detect_violations() {
        JavaClasses impure = new ClassFileImporter().importPackages("dev.muster.shape.impure");
        DescribedPredicate<JavaClass> marked = DescribedPredicate.describe("are marked", coresOf(impure)::contains);

        assertThat(cores_are_pure(marked).evaluate(impure).hasViolation()).isTrue();
        assertThat(cores_read_no_clock(marked).evaluate(impure).hasViolation()).isTrue();
    }

    /**
     * Packages that contain types used in the public API are not listed, because other modules may depend on them.
     * {@link ShardingLayersTest} covers {@code sharding}.
     */
    @ParameterizedTest
    @CsvSource({
        "membership, phi",
        "membership, exit",
        "membership, lease",
        "membership, nodelease",
        "membership, resolver",
        "crdt, keyspace",
        "crdt, replication",
        "crdt, presence",
        "persistence, plugin",
        "runtime, join",
        "runtime, tls"
    })
    void modules_do_not_use_the_internals_of_other_modules(String module, String capability) {
        noClasses()
                .that()
                .resideOutsideOfPackages("dev.muster." + module + "..", "dev.muster.simulation..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("dev.muster." + module + "." + capability + "..")
                .check(MUSTER);
    }

    @Test
    void sharding_crdt_and_persistence_do_not_depend_on_each_other() {
        siblings("sharding", "crdt", "persistence").check(MUSTER);
        siblings("crdt", "sharding", "persistence").check(MUSTER);
        siblings("persistence", "sharding", "crdt").check(MUSTER);
    }

    /**
     * Otherwise user-supplied ids, names and messages could inject line breaks and terminal color codes into the log.
     */
    @Test
    void all_logging_goes_through_one_class() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "dev.muster.membership.log..", "dev.muster.samples..", "dev.muster.benchmarks..")
                .should()
                .callMethod(LoggerFactory.class, "getLogger", Class.class)
                .orShould()
                .callMethod(LoggerFactory.class, "getLogger", String.class)
                .orShould()
                .callMethod(ActorContext.class, "getLog")
                .check(MUSTER);
    }

    /** The {@code package-info.java} of each package {@code pekko} lists the uses, and the exceptions. */
    @Test
    void only_the_pekko_packages_use_the_known_internals_of_pekko() {
        String types = String.join(
                "|",
                ".*\\.(internal|impl)\\..*",
                "actor\\.(ActorCell|ActorRefWithCell|ActorSelectionMessage|RepointableActorRef)",
                "cluster\\.(ClusterActorRefProvider|ClusterHeartbeatSender|InternalClusterAction|Reachability).*",
                "cluster\\.ClusterEvent.(Reachability|Seen)Changed",
                "cluster\\.sharding\\.(DDataShardCoordinator|ShardCoordinator.(Internal|RebalanceWorker).*)",
                "persistence\\.(Journal|Snapshot)Protocol.*",
                "remote\\.(PriorityMessage|RemoteActorRef).*",
                "remote\\.artery\\.(Artery|Association|Decoder|Outbound|RemoteInstrument).*");
        String methods = "(finalTerminate|isTerminating|upNumber|journalFor|snapshotStoreFor)";

        noClasses()
                .that()
                .resideOutsideOfPackage("dev.muster.*.pekko")
                .and()
                .haveNameNotMatching(".*\\.ConnectionStamps")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("org\\.apache\\.pekko\\.(" + types + ")")
                .orShould()
                .accessTargetWhere(target(fullNameMatching("org\\.apache\\.pekko\\..*\\." + methods + "\\(.*")))
                .check(MUSTER);
    }

    @Test
    void modules_depend_in_one_direction() {
        SliceAssignment modules = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                String name = type.getPackageName();
                if (name.equals("dev.muster.sharding")) {
                    return SliceIdentifier.of("entityapi");
                }
                return name.startsWith("dev.muster.")
                        ? SliceIdentifier.of(name.split("\\.", -1)[2])
                        : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return "modules";
            }
        };

        slices().assignedFrom(modules).should().beFreeOfCycles().check(MUSTER);
    }

    /**
     * Returns the classes annotated with {@link Pure}, their subtypes, the fault model, and the classes that these use,
     * transitively, within their own package.
     */
    private static Set<JavaClass> coresOf(JavaClasses all) {
        Set<JavaClass> cores = new HashSet<>();
        Deque<JavaClass> unseen = new ArrayDeque<>();
        DescribedPredicate<JavaClass> marked = assignableTo(annotatedWith(Pure.class));
        all.stream()
                .filter(marked.or(resideInAnyPackage(
                        "dev.muster.faults",
                        "dev.muster.faults.link",
                        "dev.muster.faults.packet",
                        "dev.muster.faults.plan")))
                .forEach(unseen::add);
        while (!unseen.isEmpty()) {
            JavaClass core = unseen.remove();
            if (cores.add(core)) {
                core.getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                        .filter(used -> used.getPackageName().equals(core.getPackageName()))
                        .forEach(unseen::add);
            }
        }
        return cores;
    }

    /** Complements {@link PackageCyclesTest}, which covers all modules but checks only import statements. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "membership",
                "entityapi",
                "entities",
                "workflows",
                "sharding",
                "crdt",
                "persistence",
                "runtime",
                "faults"
            })
    void the_packages_of_a_module_depend_in_one_direction(String module) {
        slices().matching("dev.muster." + module + ".(*)..")
                .should()
                .beFreeOfCycles()
                .check(MUSTER);
    }

    private static ArchRule siblings(String module, String other, String another) {
        return noClasses()
                .that()
                .resideInAPackage("dev.muster." + module + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.muster." + other + "..", "dev.muster." + another + "..", "dev.muster.runtime..");
    }

    private static ArchRule cores_are_pure(DescribedPredicate<JavaClass> cores) {
        DescribedPredicate<JavaClass> harmless = resideInAnyPackage(
                        "java.lang..",
                        "java.util..",
                        "java.math..",
                        "java.time..",
                        "java.io..",
                        "java.nio..",
                        "dev.muster..",
                        "org.jspecify..",
                        "")
                .and(DescribedPredicate.not(
                        resideInAnyPackage("java.util.concurrent..", "java.nio.channels..", "java.nio.file..")))
                .and(DescribedPredicate.not(type(Thread.class)));
        return classes().that(cores).should().onlyDependOnClassesThat(harmless);
    }

    private static ArchRule cores_read_no_clock(DescribedPredicate<JavaClass> cores) {
        return noClasses()
                .that(cores)
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(Instant.class, "now")
                .orShould()
                .callMethod(Math.class, "random")
                .orShould()
                .dependOnClassesThat(type(Random.class).or(type(Clock.class)).or(type(Timer.class)));
    }
}
