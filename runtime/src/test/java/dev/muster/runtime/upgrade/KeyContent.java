package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.SteadyClock;
import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.ContextContent.Desk;
import dev.muster.runtime.upgrade.FolderContent.Handle;
import dev.muster.runtime.upgrade.FolderContent.Place;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The archive of keys, the callers of keyed requests, and a patch log whose record has keyed replies and contexts. Added by
 * bd94942b2. The replies are stamped with a time in the next century, because no retention is longer than a year.
 */
final class KeyContent implements StoreContent {
    /** The number of replies that an entity keeps outside its archive. */
    static final int INLINE_REPLIES = 10;

    static final List<String> KEYS =
            IntStream.rangeClosed(1, 40).mapToObj(number -> "key-" + number).toList();
    static final String OUTSIDE_KEY = "outside";

    private static final Duration CLOCK_OFFSET = Duration.ofDays(100 * 365);

    final Set<Integer> calledItems = ConcurrentHashMap.newKeySet();

    private final FolderContent folders;
    private final StoreDatabase database;

    KeyContent(FolderContent folders, StoreDatabase database) {
        this.folders = folders;
        this.database = database;
    }

    /** The items from {@link GraphContent#GATED_ITEM} on are messages, which the gate of {@link ContextContent} holds. */
    static final class Audit extends Workflow<Audit, Audit.Plan> {
        record Plan(List<Integer> items, int total, String signedBy) {}

        record Sign() implements Request<Audit, Void> {}

        Audit(Set<Integer> calledItems) {
            this.<Integer, Void>forEach(
                            "check",
                            Plan::items,
                            String::valueOf,
                            (plan, item) -> item < GraphContent.GATED_ITEM
                                    ? call(key -> WorkContent.pass(calledItems.add(item)))
                                    : ask(Desk.class, "audit " + item, new Desk.Finish("item " + item)))
                    .concurrency(2)
                    .keep((plan, item, none) -> new Plan(plan.items(), plan.total() + item, ""));
            waitFor("signature", Sign.class)
                    .keep((plan, sign) -> new Plan(
                            plan.items(),
                            plan.total(),
                            RequestContext.current().get("user").orElse("")));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Audit.class, () -> new Audit(calledItems));
    }

    @Override
    public void write(Node node) throws Exception {
        setClockOfReplies(node, CLOCK_OFFSET);
        for (Place place : Place.values()) {
            Handle archived = folders.find(node, place, "archived");
            KEYS.forEach(key -> archived.addOnce(RequestContext.empty(), key));
            archived.awaitStored("muster-replies ");
            assertThat(StoreDatabase.payloadsOf(archived.typeName() + "#keys|" + archived.id, database.snapshots()))
                    .as("the archive")
                    .isNotEmpty();

            Handle called = folders.find(node, place, "called");
            assertThat(addOverHttp(node, called).body()).isEqualTo("1");
            called.awaitStored("muster-callers ");
        }
        writeAudit(node);
        setClockOfReplies(node, Duration.ZERO);
    }

    private void writeAudit(Node node) {
        startAudit(node, "auditor");
        await().atMost(PATIENCE).until(() -> calledItems.size() == GraphContent.GATED_ITEM - 1);
        signAudit(node, "signer");
        assertThat(ask(node, Audit.class, "main", Audit.status()).step()).isEqualTo("check");
    }

    /** A patch copies most of a context's bytes from the record before it. */
    @Override
    public void cleanUp() {
        assertThat(StoreDatabase.payloadsOf("Audit|main", database.states()))
                .as("the checkpoint")
                .contains("muster-callers ", "muster-process-context ");
        assertThat(StoreDatabase.payloadsOf("$patches|Audit|main", database.events()))
                .as("the patches")
                .contains("item 13", "signing", "muster-callers ");
    }

    static WorkflowStatus startAudit(Node node, String user) {
        return node.entity(Audit.class, "main")
                .withContext(ContextContent.contextOf(user))
                .once("starting")
                .ask(Audit.start(new Audit.Plan(GraphContent.ITEMS, 0, "")), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    static void signAudit(Node node, String user) {
        node.entity(Audit.class, "main")
                .withContext(ContextContent.contextOf(user))
                .once("signing")
                .ask(new Audit.Sign(), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    /** Only the caller of a request with a body is stored apart from its fingerprint. */
    static HttpResponse<String> addOverHttp(Node node, Handle entity) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        node.apiAddress().resolve("/entities/" + entity.typeName() + "/" + entity.id + "/Add"))
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", OUTSIDE_KEY)
                .POST(HttpRequest.BodyPublishers.ofString("{\"line\": \"" + OUTSIDE_KEY + "\"}"))
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    /**
     * Shifts only the clock that stamps replies. A shifted JVM would also date Cassandra's cells, which would then win over
     * every later write. The platform is found among the extensions, because its package depends on the release.
     */
    private static void setClockOfReplies(Node node, Duration offset) throws ReflectiveOperationException {
        Object system = node.system().classicSystem();
        Map<?, ?> extensions = (Map<?, ?>) openField(system, "extensions").get(system);
        Object platform = extensions.values().stream()
                .filter(extension -> extension.getClass().getName().endsWith(".Platform$Real"))
                .findFirst()
                .orElseThrow();
        openField(platform, "steadyClock")
                .set(platform, new SteadyClock(() -> System.currentTimeMillis() + offset.toMillis(), System::nanoTime));
    }

    private static Field openField(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
