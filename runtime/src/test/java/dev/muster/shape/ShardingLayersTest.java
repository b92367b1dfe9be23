package dev.muster.shape;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lists the allowed dependencies on the internal packages of {@code sharding}. Anything that is not listed is
 * forbidden, so a new package needs a line here. All code may use the API in the root package.
 */
class ShardingLayersTest {
    private static final String ROOT = "sharding";

    /** What each package may use, from the lowest layer up. {@code group.*} stands for all packages of a group. */
    private static final Map<String, List<String>> PACKAGES = parse("""
            spi:
            classfile:
            pekko:                   classfile
            foundation.schema:
            foundation.codec:        classfile foundation.schema spi.Redaction
            foundation.protocol:     spi foundation.codec foundation.schema
            foundation.json:         foundation.codec foundation.schema
            foundation.memory:       foundation.codec foundation.protocol
            foundation.observation:  foundation.codec foundation.protocol
            foundation.threads:      foundation.codec foundation.protocol
            foundation.request:      foundation.codec foundation.memory foundation.observation foundation.threads
            foundation.request:      foundation.protocol spi.RejectionCodes
            foundation.watch:        foundation.codec foundation.protocol foundation.memory foundation.request
            foundation.subscription: foundation.codec foundation.protocol foundation.memory
            foundation.subscription: foundation.request foundation.threads foundation.watch
            threads:                 foundation.threads
            core.lifecycle:          foundation.request
            core.journal:            foundation.* pekko
            core.delivery:           foundation.* core.journal
            core.archive:            foundation.* core.delivery core.journal
            core.behavior:           foundation.* spi core.delivery
            core.storage:            foundation.* core.behavior core.delivery core.journal core.lifecycle
            core.storage:            pekko.PluginValues
            core.keyed:              foundation.* core.behavior core.delivery
            core.entity:             foundation.* core.behavior core.delivery core.journal core.keyed
            core.entity:             core.archive core.lifecycle core.storage
            core.outbox:             foundation.* core.behavior core.delivery core.entity core.lifecycle
            core.watch:              foundation.* core.behavior core.entity core.lifecycle core.storage
            core.pipe:               foundation.* core.behavior core.entity core.keyed core.lifecycle
            core.deferred:           foundation.* core.behavior core.delivery core.entity core.keyed core.pipe
            core.shard:              foundation.* core.entity core.lifecycle
            core.shard:              core.deferred core.outbox core.pipe core.watch
            limit:                   foundation.* core.behavior spi.WorkflowOrigin
            workflow.saga:           spi core.behavior
            workflow:                foundation.* spi core.behavior core.delivery core.entity limit workflow.saga
            cluster.handoff:         foundation.* core.entity core.lifecycle core.shard
            cluster.transport:       foundation.* cluster.handoff.LeaveStatus
            cluster.release:         foundation.* core.journal core.storage workflow
            cluster.placement:       foundation.* pekko cluster.release core.lifecycle.HandOffDeadlines
            cluster.reference:       foundation.* core.behavior core.delivery core.entity spi.WorkflowStart
            cluster.routing:         foundation.* core.* workflow cluster.placement cluster.release cluster.transport
            cluster.routing:         pekko cluster.handoff cluster.reference
            bridge:                  foundation.* spi core.* limit workflow.* cluster.*
            bridge.startup:          foundation.* pekko core.* limit workflow.* cluster.* bridge
            testkit.simulation:      foundation.* core.* limit workflow.* cluster.release cluster.routing bridge
            testkit.simulation:      pekko.PluginValues cluster.handoff cluster.reference
            testkit:                 foundation.* spi core.* workflow testkit.simulation
            """);

    /** What the classes of the root package may use besides {@code spi}. */
    private static final Map<String, List<String>> ENTRY_POINTS = parse("""
            EntityKit:     testkit.KitHost
            ProtocolTable: bridge.TypeProtocols
            Sharding:      bridge.startup.NodeEntities
            Wiring:        bridge core.behavior foundation.codec foundation.protocol workflow
            """);

    /** What the other modules, or some of their packages, may use. */
    private static final Map<String, List<String>> MODULES = parse("""
            runtime:                bridge bridge.startup cluster.placement cluster.release
            runtime:                foundation.memory foundation.observation foundation.subscription foundation.threads
            runtime.ApplicationKit: testkit.simulation
            runtime.EntityContext:  core.behavior.EntityBehavior testkit.simulation
            runtime.EntityContext:  core.pipe.OwnedResources
            runtime.admin:          spi.RepairPreview foundation.protocol.DeletionHold
            runtime.api:            foundation.json foundation.schema spi.RejectionCodes spi.WorkflowRuntime
            runtime.consumer:       testkit.simulation foundation.protocol.DeletionHold
            runtime.coordination:   testkit.simulation
            runtime.durable:        core.journal
            runtime.http:           foundation.request.IdempotencyKey
            runtime.kit:            classfile testkit.simulation foundation.request.SuspendedSenders
            runtime.node:           limit.RateLimitStats foundation.protocol.ShardingStats workflow.UndoneWorkflows
            runtime.overload:       foundation.protocol.ShardingStats
            runtime.schedule:       core.delivery.Recurrence foundation.codec foundation.request testkit.simulation
            runtime.schedule:       core.behavior.OutboxController foundation.protocol spi.WorkflowStart
            runtime.startup:        pekko.PekkoVersionCheck
            runtime.store:          core.journal
            runtime.view:           testkit.simulation foundation.protocol.ShardingStats
            runtime.web:            foundation.codec.TypeCodec foundation.json foundation.request.UnkeyedAsk
            client:                 bridge.RequestJson foundation.json foundation.schema spi.RejectionCodes
            client:                 spi.WorkflowRuntime
            micrometer:             foundation.observation
            spring:                 cluster.release.ApplicationStart foundation.json.ProblemType
            spring:                 foundation.json.FailureProblem foundation.request.UnkeyedAsk
            spring:                 bridge.OutsideCalls
            spring:                 testkit.simulation.CurrentSimulation
            testkit.monitor:        foundation.observation.TurnObserver
            benchmarks:             cluster.placement foundation.subscription.TopicEntity
            """);

    /** Matches the API classes of workflows, their wire names, and the names of their reminders. */
    private static final Pattern WORKFLOW_USE = Pattern.compile(
            "dev\\.muster\\.[\\w.]+\\.(Workflow\\w*|ForEachStep|UndoContext)\\b|\"Workflow\\.|\"workflow:");

    @Test
    void every_dependency_on_an_internal_package_is_listed() {
        assertThat(MainSource.ALL.stream().flatMap(source -> findForbiddenUses(source).stream()))
                .isEmpty();
    }

    @Test
    void the_list_has_exactly_the_packages_that_contain_classes() {
        assertThat(MainSource.ALL.stream()
                        .filter(source -> !source.name().endsWith("package-info"))
                        .map(MainSource::packageName)
                        .filter(name -> name.startsWith(ROOT + "."))
                        .map(ShardingLayersTest::withoutRoot)
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(PACKAGES.keySet());
    }

    @Test
    void a_package_may_use_only_packages_that_are_listed_before_it() {
        List<String> remaining = new ArrayList<>(PACKAGES.keySet());
        PACKAGES.forEach((name, allowed) -> {
            assertThat(remaining)
                    .as("the packages from %s up", name)
                    .noneMatch(upper -> allows(allowed, upper + ".Any"));
            remaining.remove(name);
        });
    }

    @Test
    void the_foundation_and_the_core_do_not_refer_to_workflows() {
        assertThat(MainSource.ALL.stream()
                        .filter(source -> source.name().matches("sharding\\.(foundation|core)\\..*"))
                        .filter(source -> WORKFLOW_USE.matcher(source.text()).find())
                        .map(MainSource::name))
                .isEmpty();
    }

    @Test
    void the_coding_of_values_knows_neither_entities_nor_pekko() {
        Pattern foreign = Pattern.compile(
                "import (org\\.apache\\.pekko|dev\\.muster\\.sharding\\.\\w*(Entity|Request(?!Context;)|Workflow))");

        assertThat(MainSource.ALL.stream()
                        .filter(source -> source.name().startsWith("sharding.foundation.codec."))
                        .filter(source -> foreign.matcher(source.text()).find())
                        .map(MainSource::name))
                .isEmpty();
    }

    /** A difference between inputs belongs in a method of {@code EntityInput} or {@code Turn}. */
    @Test
    void the_core_does_not_test_whether_an_input_is_a_request() {
        Pattern classTest =
                Pattern.compile("(instanceof\\s+|\\((?=\\w+\\)))(RequestDelivery|RequestInput|InternalInput)\\b");

        assertThat(MainSource.ALL.stream()
                        .filter(source -> source.name().startsWith("sharding.core."))
                        .filter(source -> classTest.matcher(source.text()).find())
                        .map(MainSource::name))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "sharding.Entity, sharding.core.behavior.EntityBehavior",
        "sharding.Sharding, sharding.bridge.startup.StoreChecks",
        "sharding.foundation.codec.TypeCodec, sharding.workflow.saga.WorkflowState",
        "sharding.core.entity.Activation, sharding.cluster.routing.ShardRouter",
        "sharding.cluster.transport.RemoteAsk, sharding.core.entity.Activation",
        "sharding.unlisted.Any, sharding.foundation.codec.TypeCodec",
        "runtime.Node, sharding.core.entity.Activation",
        "runtime.Node, sharding.bridge.unlisted.Any",
        "runtime.web.Json, sharding.testkit.simulation.Trace",
        "samples.Any, sharding.spi.EntityRuntime"
    })
    void an_unlisted_dependency_is_reported(String user, String used) {
        MainSource source = new MainSource(Path.of("any"), user, "import dev.muster." + used + ";");

        assertThat(findForbiddenUses(source)).containsExactly(user + " uses " + used);
    }

    private static List<String> findForbiddenUses(MainSource source) {
        List<String> allowed = allowedFor(source);
        return source.usedClasses()
                .filter(used -> MainSource.packageOf(used).startsWith(ROOT + "."))
                .filter(used -> !MainSource.packageOf(used).equals(source.packageName()))
                .filter(used -> !allows(allowed, withoutRoot(used)))
                .map(used -> source.name() + " uses " + used)
                .toList();
    }

    private static List<String> allowedFor(MainSource source) {
        List<String> allowed = new ArrayList<>();
        if (source.packageName().equals(ROOT)) {
            allowed.add("spi");
            allowed.addAll(ENTRY_POINTS.getOrDefault(withoutRoot(source.name()), List.of()));
        } else if (source.name().startsWith(ROOT + ".")) {
            allowed.addAll(PACKAGES.getOrDefault(withoutRoot(source.packageName()), List.of()));
        } else {
            MODULES.forEach((user, used) -> {
                if (isWithin(source.name(), user)) {
                    allowed.addAll(used);
                }
            });
        }
        return allowed;
    }

    /** Returns whether one of the entries is the class, its package or its group. */
    private static boolean allows(List<String> entries, String className) {
        return entries.stream()
                .anyMatch(entry -> entry.endsWith(".*")
                        ? isWithin(className, MainSource.packageOf(entry))
                        : entry.equals(className) || entry.equals(MainSource.packageOf(className)));
    }

    private static boolean isWithin(String name, String prefix) {
        return (name + ".").startsWith(prefix + ".");
    }

    private static String withoutRoot(String name) {
        return name.substring(ROOT.length() + 1);
    }

    private static Map<String, List<String>> parse(String table) {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        table.lines()
                .map(line -> Pattern.compile("[: ]+").splitAsStream(line).toList())
                .forEach(words -> rows.computeIfAbsent(words.get(0), any -> new ArrayList<>())
                        .addAll(words.subList(1, words.size())));
        return rows;
    }
}
