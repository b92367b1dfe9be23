package dev.muster.shape;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.muster.membership.threads.NodeThreads;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the library gets its threads, pools and timers from {@link NodeThreads}. */
abstract class ThreadOwnershipRules {
    /** The classes that create one themselves, each with its reason. */
    private static final Map<String, String> EXCEPTIONS = Map.of(
            "ProcessTerminator", "ends the process after the node has stopped",
            "NodeFileLocks", "parks a file channel in the JDK's timer, so that it outlives the class loader",
            "CoalescingExecutorConfigurator", "configures a dispatcher, whose threads Pekko creates and closes",
            "TicklessScheduler", "is the scheduler of Pekko, which supplies its thread and closes it",
            "EntityPool", "extends the fork-join classes, and registers its threads with the owner",
            "HttpServer", "creates Netty's event loops, and registers their threads with the owner");

    private static final Set<String> TIMER_METHODS = Set.of("delayedExecutor", "orTimeout", "completeOnTimeout");

    @Test
    void only_the_owner_and_the_listed_exceptions_create_threads_pools_and_timers() {
        JavaClasses library = ArchitectureTest.MUSTER.that(JavaClass.Predicates.resideInAnyPackage(
                "dev.muster.membership..",
                "dev.muster.entityapi..",
                "dev.muster.entities..",
                "dev.muster.workflows..",
                "dev.muster.sharding..",
                "dev.muster.crdt..",
                "dev.muster.persistence..",
                "dev.muster.runtime.."));

        List<JavaCodeUnitAccess<?>> sites = findSites(library)
                .filter(site -> !site.getOriginOwner().getPackageName().equals(NodeThreads.class.getPackageName()))
                .toList();

        assertThat(sites)
                .filteredOn(site -> !EXCEPTIONS.containsKey(topLevelName(site.getOriginOwner())))
                .map(JavaCodeUnitAccess::getDescription)
                .as("calls that must go through NodeThreads")
                .isEmpty();
        assertThat(sites)
                .map(site -> topLevelName(site.getOriginOwner()))
                .as("exceptions that are still needed")
                .containsAll(EXCEPTIONS.keySet());
    }

    @Test
    void the_rule_detects_each_way_around_the_owner() {
        assertThat(findSites(new ClassFileImporter().importClasses(Violations.class)))
                .map(site -> site.getTargetOwner().getSimpleName() + "." + site.getName())
                .containsExactlyInAnyOrder(
                        "Thread.<init>",
                        "Timer.<init>",
                        "ForkJoinPool.<init>",
                        "ForkJoinPool.commonPool",
                        "Executors.newCachedThreadPool",
                        "CompletableFuture.delayedExecutor",
                        "CompletableFuture.orTimeout",
                        "CompletableFuture.runAsync");
    }

    private static Stream<JavaCodeUnitAccess<?>> findSites(JavaClasses classes) {
        return classes.stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(access -> bypassesOwner(access.getTarget()));
    }

    private static boolean bypassesOwner(CodeUnitAccessTarget target) {
        JavaClass type = target.getOwner();
        String name = target.getName();
        if (name.equals(JavaConstructor.CONSTRUCTOR_NAME)) {
            // The constructor of one of Muster's classes is judged by what it calls.
            return !type.getPackageName().startsWith("dev.muster")
                    && !type.getSimpleName().equals("AbstractExecutorService")
                    && Stream.of(Thread.class, Timer.class, ExecutorService.class)
                            .anyMatch(type::isAssignableTo);
        }
        if (type.isAssignableTo(CompletionStage.class)) {
            boolean usesCommonPool = name.endsWith("Async")
                    && target.getRawParameterTypes().stream()
                            .noneMatch(parameter -> parameter.isEquivalentTo(Executor.class));
            return usesCommonPool || TIMER_METHODS.contains(name);
        }
        return type.isEquivalentTo(Executors.class)
                || (type.isEquivalentTo(ForkJoinPool.class) && name.equals("commonPool"));
    }

    private static String topLevelName(JavaClass type) {
        return type.getEnclosingClass().map(ThreadOwnershipRules::topLevelName).orElseGet(type::getSimpleName);
    }

    /** Only its bytecode is read. */
    static final class Violations {
        List<Object> create(CompletableFuture<?> future) {
            ThreadFactory factory = Thread::new;
            return List.of(
                    factory,
                    new Timer(),
                    new ForkJoinPool(),
                    ForkJoinPool.commonPool(),
                    Executors.newCachedThreadPool(),
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS),
                    future.orTimeout(1, TimeUnit.SECONDS),
                    CompletableFuture.runAsync(() -> {}),
                    CompletableFuture.runAsync(() -> {}, Runnable::run));
        }
    }
}
