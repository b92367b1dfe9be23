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
 * Lists the allowed dependencies on the internal packages of {@code entity-api}, {@code entities}, {@code workflows} and
 * {@code sharding}. Anything that is not listed is forbidden, so a new package needs a line here. All code may use the
 * API in the package {@code dev.muster.sharding}.
 */
class ShardingLayersTest {
    private static final String API = "sharding";
    private static final Pattern INTERNAL_PACKAGE = Pattern.compile("(entityapi|entities|workflows|sharding)\\..+");

    /** The prefixes that the tables abbreviate. */
    private static final Map<String, String> SHORT_NAMES = Map.of(
            "api.", "entityapi.",
            "foundation.", "entities.foundation.",
            "core.", "entities.",
            "cluster.", "sharding.cluster.");

    /** What each package may use, from the lowest layer up. {@code group.*} stands for all packages of a group. */
    private static final Map<String, List<String>> PACKAGES = parse("""
            api.spi:
            api.classfile:
            api.schema:
            api.codec:                   api.classfile api.schema api.spi.Redaction
            api.protocol:                api.spi api.classfile api.codec api.schema
            api.json:                    api.codec api.schema
            api.client:                  api.spi api.codec api.schema api.protocol api.json
            core.pekko:
            foundation.memory:           api.codec api.protocol
            foundation.observation:      api.codec api.protocol
            foundation.threads:          api.codec api.protocol
            foundation.request:          api.codec api.protocol api.spi.RejectionCodes
            foundation.request:          foundation.memory foundation.observation foundation.threads
            foundation.watch:            api.codec api.protocol foundation.memory foundation.request
            foundation.subscription:     api.codec api.protocol foundation.memory
            foundation.subscription:     foundation.request foundation.threads foundation.watch
            core.lifecycle:              foundation.request
            core.queue:                  foundation.request
            core.journal:                api.* foundation.* core.pekko
            core.delivery:               api.* foundation.* core.journal
            core.archive:                api.* foundation.* core.delivery core.journal
            core.behavior:               api.* foundation.* core.delivery
            core.storage:                api.* foundation.* core.behavior core.delivery core.journal core.lifecycle
            core.storage:                core.pekko.PluginValues
            core.keyed:                  api.* foundation.* core.behavior core.delivery
            core.entity:                 api.* foundation.* core.behavior core.delivery core.journal core.keyed
            core.entity:                 core.archive core.lifecycle core.queue core.storage
            core.outbox:                 api.* foundation.* core.behavior core.delivery core.entity core.lifecycle
            core.watch:                  api.* foundation.* core.behavior core.entity core.lifecycle core.storage
            core.pipe:                   api.* foundation.* core.behavior core.entity core.keyed core.lifecycle
            core.deferred:               api.* foundation.* core.behavior core.delivery core.entity core.keyed core.pipe
            core.shard:                  api.* foundation.* core.entity core.lifecycle
            core.shard:                  core.deferred core.outbox core.pipe core.watch
            core.reference:              api.* foundation.* core.behavior core.delivery core.entity
            workflows.limit:             api.* foundation.* core.behavior
            workflows.saga:              api.spi core.behavior
            workflows.runner:            api.* foundation.* core.behavior core.delivery core.entity
            workflows.runner:            workflows.limit workflows.saga
            sharding.pekko:              api.classfile
            sharding.threads:            foundation.threads
            cluster.handoff:             api.* foundation.* core.entity core.lifecycle core.shard
            cluster.transport:           api.* foundation.* cluster.handoff.LeaveStatus
            cluster.release:             api.* foundation.* core.delivery core.journal core.storage workflows.runner
            cluster.placement:           api.* foundation.* sharding.pekko cluster.release core.lifecycle.HandOffDeadlines
            cluster.routing:             api.* core.* workflows.runner sharding.pekko
            cluster.routing:             cluster.handoff cluster.placement cluster.release cluster.transport
            sharding.bridge:             api.* core.* workflows.* cluster.*
            sharding.bridge.startup:     api.* core.* workflows.* cluster.* sharding.pekko sharding.bridge
            sharding.testkit.simulation: api.* core.* workflows.* cluster.handoff cluster.release cluster.routing
            sharding.testkit.simulation: sharding.bridge
            sharding.testkit:            api.* core.* workflows.runner sharding.testkit.simulation
            sharding.assembly:           api.spi sharding.bridge sharding.bridge.startup sharding.testkit
            """);

    /** What the classes of the API may use besides {@code spi}. */
    private static final Map<String, List<String>> ENTRY_POINTS = parse("""
            sharding.EntityType: api.codec.WireNames
            sharding.Wiring:     core.behavior.BehaviorEngine workflows.runner.RunnerEngine sharding.assembly
            """);

    /** What the other modules, or some of their packages, may use. */
    private static final Map<String, List<String>> MODULES = parse("""
            runtime:                sharding.bridge sharding.bridge.startup cluster.placement cluster.release api.client
            runtime:                foundation.memory foundation.observation foundation.subscription foundation.threads
            runtime.ApplicationKit: sharding.testkit.simulation
            runtime.EntityContext:  core.behavior.EntityBehavior core.pipe.OwnedResources api.spi.ApiAccess
            runtime.EntityContext:  sharding.testkit.simulation sharding.testkit.KitHost
            runtime.admin:          api.spi.ApiAccess api.spi.RepairPreview api.protocol.DeletionHold
            runtime.api:            api.json api.schema api.spi.RejectionCodes api.spi.WorkflowRuntime
            runtime.consumer:       sharding.testkit.simulation api.protocol.DeletionHold
            runtime.coordination:   sharding.testkit.simulation
            runtime.durable:        core.journal
            runtime.http:           foundation.request.IdempotencyKey
            runtime.kit:            api.classfile sharding.testkit.simulation foundation.request.SuspendedSenders
            runtime.node:           workflows.limit.RateLimitStats workflows.runner.UndoneWorkflows
            runtime.node:           api.protocol.ShardingStats
            runtime.overload:       api.protocol.ShardingStats
            runtime.schedule:       core.delivery.Recurrence api.codec foundation.request sharding.testkit.simulation
            runtime.schedule:       core.behavior.OutboxController api.protocol api.spi.WorkflowStart
            runtime.source:         core.behavior.OutboxController core.behavior.OutboxObserver
            runtime.source:         sharding.testkit.simulation api.codec.ReleaseMismatchException
            runtime.startup:        sharding.pekko.PekkoVersionCheck
            runtime.store:          core.journal
            runtime.view:           sharding.testkit.simulation api.protocol.ShardingStats
            runtime.web:            api.codec.TypeCodec api.json foundation.request.UnkeyedAsk
            client:                 api.client api.json api.schema api.spi.RejectionCodes api.spi.WorkflowRuntime
            micrometer:             foundation.observation
            spring:                 cluster.release.ApplicationStart api.json.ProblemType api.json.FailureProblem
            spring:                 foundation.request.UnkeyedAsk sharding.bridge.OutsideCalls
            spring:                 sharding.testkit.simulation.CurrentSimulation
            testkit.Release:        foundation.observation.TurnObserver workflows.runner.RunnerEngine sharding.assembly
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
                        .filter(name -> INTERNAL_PACKAGE.matcher(name).matches())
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
    void the_mailbox_of_an_entity_knows_no_turn_and_a_turn_knows_no_activation() {
        String activation = "Activation|ActivationConditions|EntityInput|InternalInput|RequestInput|RequestAdmission";
        String turn = "EntityInstance|EntityFeature|FeatureInput|Turn|RequestTurn|TurnRunner|Commit|WriteEncoder";
        String mailbox = "\\w*Mailbox\\w*|QueuedInput|InputQueue|LocalEntities|ShardContext|SiblingWaits|BackPressure";

        assertThat(findUses(mailbox, turn + "|" + activation)).isEmpty();
        assertThat(findUses(turn, activation)).isEmpty();
    }

    /** Returns the classes of the package {@code entity} whose code, without its comments, names one of the others. */
    private static List<String> findUses(String users, String others) {
        Pattern use = Pattern.compile("\\b(" + others + ")\\b");
        return MainSource.ALL.stream()
                .filter(source -> source.name().matches("entities\\.entity\\.(" + users + ")"))
                .filter(source -> use.matcher(source.text().replaceAll("(?s)/\\*.*?\\*/|//[^\\n]*", ""))
                        .find())
                .map(MainSource::name)
                .toList();
    }

    @Test
    void entities_and_their_codec_do_not_refer_to_workflows() {
        assertThat(MainSource.ALL.stream()
                        .filter(source -> source.name()
                                .matches("(entityapi\\.(codec|schema|json|protocol)|entities(?!\\.reference))\\..*"))
                        .filter(source -> WORKFLOW_USE.matcher(source.text()).find())
                        .map(MainSource::name))
                .isEmpty();
    }

    @Test
    void the_coding_of_values_knows_neither_entities_nor_pekko() {
        Pattern foreign = Pattern.compile(
                "import (org\\.apache\\.pekko|dev\\.muster\\.sharding\\.\\w*(Entity|Request(?!Context;)|Workflow))");

        assertThat(MainSource.ALL.stream()
                        .filter(source -> source.name().startsWith("entityapi.codec."))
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
                        .filter(source -> source.name().matches("entities\\.(?!foundation|reference).*"))
                        .filter(source -> classTest.matcher(source.text()).find())
                        .map(MainSource::name))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "sharding.Entity, entities.behavior.EntityBehavior",
        "sharding.Sharding, sharding.bridge.startup.StoreChecks",
        "entityapi.codec.TypeCodec, workflows.saga.WorkflowState",
        "entities.entity.Activation, sharding.cluster.routing.ShardRouter",
        "sharding.cluster.transport.RemoteAsk, entities.entity.Activation",
        "sharding.unlisted.Any, entityapi.codec.TypeCodec",
        "runtime.Node, entities.entity.Activation",
        "runtime.Node, sharding.bridge.unlisted.Any",
        "runtime.web.Json, sharding.testkit.simulation.Trace",
        "samples.Any, entityapi.spi.EntityRuntime"
    })
    void an_unlisted_dependency_is_reported(String user, String used) {
        MainSource source = new MainSource(Path.of("any"), user, "import dev.muster." + used + ";");

        assertThat(findForbiddenUses(source)).containsExactly(user + " uses " + used);
    }

    private static List<String> findForbiddenUses(MainSource source) {
        List<String> allowed = allowedFor(source);
        return source.usedClasses()
                .filter(used ->
                        INTERNAL_PACKAGE.matcher(MainSource.packageOf(used)).matches())
                .filter(used -> !MainSource.packageOf(used).equals(source.packageName()))
                .filter(used -> !allows(allowed, used))
                .map(used -> source.name() + " uses " + used)
                .toList();
    }

    private static List<String> allowedFor(MainSource source) {
        List<String> allowed = new ArrayList<>();
        if (source.packageName().equals(API)) {
            allowed.add("entityapi.spi");
            allowed.addAll(ENTRY_POINTS.getOrDefault(source.name(), List.of()));
        } else if (INTERNAL_PACKAGE.matcher(source.packageName()).matches()) {
            allowed.addAll(PACKAGES.getOrDefault(source.packageName(), List.of()));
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

    private static String expand(String name) {
        String prefix = name.substring(0, name.indexOf('.') + 1);
        return SHORT_NAMES.getOrDefault(prefix, prefix) + name.substring(prefix.length());
    }

    private static Map<String, List<String>> parse(String table) {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        table.lines()
                .map(line -> Pattern.compile("[: ]+")
                        .splitAsStream(line)
                        .map(ShardingLayersTest::expand)
                        .toList())
                .forEach(words -> rows.computeIfAbsent(words.get(0), any -> new ArrayList<>())
                        .addAll(words.subList(1, words.size())));
        return rows;
    }
}
