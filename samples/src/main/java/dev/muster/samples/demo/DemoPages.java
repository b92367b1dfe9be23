package dev.muster.samples.demo;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.crdt.RegisterHandle;
import dev.muster.crdt.SetHandle;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.runtime.timeline.Event;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.samples.Counter;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The web page of one node and the HTTP API behind it. */
final class DemoPages implements AutoCloseable {
    /**
     * The presence topic in which each node publishes its name and page address. A dead node's entry is removed
     * automatically.
     */
    static final String NODES = "nodes";

    static final String ROOM = "room";
    static final String VISITS = "visits";
    static final String CLICKS = "clicks";

    /**
     * A request that is lost with its owner times out after this long, while one that waits for a new owner can still
     * succeed.
     */
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);

    private static final int MAX_TIMELINE_EVENTS = 40;
    private static final long TICK_MILLIS = 250;
    private static final List<String> FRUIT = List.of("apple", "pear", "plum");
    private static final List<String> WEATHER = List.of("sun", "rain", "snow");
    private static final List<String> FILES = List.of(
            "demo.css",
            "demo.js",
            "sources.js",
            "model.js",
            "membership.js",
            "sharding.js",
            "split-brain.js",
            "replicas.js",
            "presence.js",
            "visits.js",
            "tour.js",
            "favicon.svg");

    private final Node node;
    private final String name;
    private final Supplier<Optional<String>> launcherAddress;
    private final CounterHandle clicks;

    /** Grows by a random number with each click. */
    private final CounterHandle clicksChecksum;

    private final AtomicLong ownClicks = new AtomicLong();
    private final SetHandle<String> fruit;
    private final RegisterHandle<String> weather;
    private final Presence room;
    private final Presence nodes;
    private final VisitsWatcher visits;
    private final VisitsOwner visitsOwner;
    private final BackgroundLoad load;
    /** Only a visible page polls the state, and only then does the ring need entities to show. */
    private final AtomicBoolean wasPolled = new AtomicBoolean();

    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "demo-ticks");
        thread.setDaemon(true);
        return thread;
    });

    DemoPages(Node node, String name, Supplier<Optional<String>> launcherAddress) {
        this.node = node;
        this.name = name;
        this.launcherAddress = launcherAddress;
        this.clicks = node.counters().get(CLICKS);
        this.clicksChecksum = node.counters().get("clicks-checksum");
        this.fruit = node.sets().get("fruit", Element.strings());
        this.weather = node.registers().get("weather", Element.strings());
        this.load = new BackgroundLoad(node);
        this.room = node.presence(ROOM);
        this.nodes = node.presence(NODES);
        this.visits = new VisitsWatcher(node.timeline());
        this.visitsOwner = new VisitsOwner(node, this::nameOf);
        node.entity(Counter.class, VISITS).watch(new Counter.Get()).subscribe(visits);
    }

    /** Adds the page's own files, which the launcher serves too. */
    static void registerFiles(Routes routes) {
        routes.resource("/", "demo/index.html");
        routes.resource("/style.css", "style.css");
        routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
        FILES.forEach(file -> routes.resource("/" + file, "demo/" + file));
    }

    void registerRoutes(Routes routes) {
        registerFiles(routes);
        routes.get("/control", request -> redirectToLauncher());
        routes.get("/api/state", request -> {
            wasPolled.set(true);
            return WebResponse.json(DemoState.toJson(currentState()));
        });
        routes.get("/api/visits", request -> askVisitsCounter(request, new Counter.Get()));
        routes.post("/api/visits", request -> askVisitsCounter(request, new Counter.Add(1)));
        routes.post("/api/clicks", request -> incrementClicks());
        routes.post("/api/fruit/{value}/add", request -> write(request, FRUIT, fruit::add));
        routes.post("/api/fruit/{value}/remove", request -> write(request, FRUIT, fruit::remove));
        routes.post("/api/weather/{value}", request -> write(request, WEATHER, weather::set));
        routes.withPublicAccess().events("/api/events", () -> DemoState.toJson(currentState()));
        routes.withPublicAccess()
                .events(
                        "/api/room",
                        request -> ServerSentEvents.joining(
                                room, tabId(request), Guest.fromRequest(request).metadata(name)));
    }

    /** Publishes this node's name, page address and process id to the other nodes, and starts the periodic work. */
    void announce() {
        var unusedTicks = scheduler.scheduleWithFixedDelay(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        var unused = nodes.join(
                name,
                Map.of(
                        "web", node.webAddress().toString(),
                        "pid", Long.toString(ProcessHandle.current().pid())));
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    /** Only the launcher has the state of the processes and the network. A node that was started by hand has none. */
    private WebResponse redirectToLauncher() {
        return launcherAddress
                .get()
                .map(address -> WebResponse.of(307, "text/plain", "").with("Location", address + "/control"))
                .orElseGet(WebResponse::noContent);
    }

    private void tick() {
        visitsOwner.lookUp();
        if (wasPolled.getAndSet(false) && !room.list().isEmpty()) {
            load.tick();
        }
    }

    private static WebResponse write(WebRequest request, List<String> allowed, Consumer<String> writer) {
        if (!allowed.contains(request.parameter("value"))) {
            return WebResponse.problem(400, "The value must be one of " + allowed);
        }
        writer.accept(request.parameter("value"));
        return WebResponse.noContent();
    }

    /** A browser may repeat a request when a connection breaks, so the page sends a key with each visit. */
    private WebResponse askVisitsCounter(WebRequest request, Counter.Command<Long> command) {
        EntityRef<Counter> counter = node.entity(Counter.class, VISITS);
        try {
            long total = request.query("key")
                    .map(key -> counter.once(key).ask(command, ASK_TIMEOUT))
                    .orElseGet(() -> counter.ask(command, ASK_TIMEOUT))
                    .toCompletableFuture()
                    .join();
            visits.recordTotal(total);
            return WebResponse.json(DemoState.toJson(new DemoState.Total(total)));
        } catch (CompletionException e) {
            if (e.getCause() instanceof EntityException) {
                return WebResponse.problem(504, "Visits has not confirmed the request. Repeat it with the same key.");
            }
            throw e;
        }
    }

    private WebResponse incrementClicks() {
        clicks.increment();
        clicksChecksum.add(ThreadLocalRandom.current().nextInt(1, 1 << 24));
        ownClicks.incrementAndGet();
        return WebResponse.json(DemoState.toJson(new DemoState.Total(clicks.value())));
    }

    /** A tab sends the same id to every node, so it keeps its identity when it reconnects after its node has died. */
    private static String tabId(WebRequest request) {
        return request.query("tab")
                .filter(id -> id.matches("[0-9a-f]{32}"))
                .orElseGet(() -> UUID.randomUUID().toString());
    }

    private DemoState currentState() {
        List<Presence.Entry> directory = nodes.list();
        return new DemoState(
                name,
                node.self().node().toString(),
                new DemoState.Visits(visits.total(), visitsOwner.name(), visits.isLive() && visitsOwner.isAvailable()),
                clicks.value(),
                clicksChecksum.value(),
                ownClicks.get(),
                fruit.values().stream().sorted().toList(),
                weather.value().orElse(""),
                node.membership().members().stream()
                        .map(member -> toMemberView(member, directory))
                        .toList(),
                room.list().stream().map(this::toTab).toList(),
                recentEvents());
    }

    private List<DemoState.TimelineEvent> recentEvents() {
        List<Event> events = node.timeline().since(0);
        return events.subList(Math.max(0, events.size() - MAX_TIMELINE_EVENTS), events.size()).stream()
                .map(event -> new DemoState.TimelineEvent(
                        event.sequence(), event.at().toString(), event.kind(), event.text()))
                .toList();
    }

    private DemoState.Tab toTab(Presence.Entry entry) {
        Map<String, String> metadata = entry.metadata();
        return new DemoState.Tab(
                entry.key(),
                metadata.getOrDefault("name", entry.key()),
                metadata.getOrDefault("colour", ""),
                nameOf(entry.node()));
    }

    private static DemoState.MemberView toMemberView(Member member, List<Presence.Entry> directory) {
        String address = member.node().address();
        String status = member.status().name().toLowerCase(Locale.ROOT);
        return directory.stream()
                .filter(entry -> entry.node().equals(member.node()))
                .findFirst()
                .map(entry -> new DemoState.MemberView(
                        entry.key(),
                        address,
                        status,
                        member.isReachable(),
                        entry.metadata().getOrDefault("web", ""),
                        Long.parseLong(entry.metadata().getOrDefault("pid", "0"))))
                .orElseGet(() -> new DemoState.MemberView(address, address, status, member.isReachable(), "", 0));
    }

    private String nameOf(NodeId nodeId) {
        return nodes.list().stream()
                .filter(entry -> entry.node().equals(nodeId))
                .map(Presence.Entry::key)
                .findFirst()
                .orElseGet(nodeId::address);
    }
}
