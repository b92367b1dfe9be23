package dev.muster.samples.rooms;

import dev.muster.runtime.CronSchedule;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Runs the game. Start it with {@code ./muster rooms}. A real game would take the player's name from a session. */
public final class Rooms {
    private Rooms() {}

    /** Serves the game on {@code muster.web-port} until the process exits. */
    public static void main(String[] arguments) {
        Node node = nodeBuilder()
                .data(Path.of(System.getProperty("muster.demo.folder", "data"), "rooms"))
                .settings(Map.of("muster.web-sockets", "streams"))
                .web((started, routes) -> addRoutes(started, routes, request -> request.parameter("player")))
                .startOrExit();
        System.out.println("Play at " + node.webAddress() + ", and open a second tab for another player");
    }

    static Node.Builder nodeBuilder() {
        return Node.named("rooms")
                .entity(Room.class, Room::new)
                .entity(Ranking.class, Ranking::new)
                .entity(EndOfDay.class, EndOfDay::new)
                .schedule(CronSchedule.of(
                        "end-of-day",
                        "0 3 * * *",
                        ZoneOffset.UTC,
                        EndOfDay.class,
                        night -> night.toLocalDate().toString(),
                        night -> EndOfDay.start(new EndOfDay.Plan(List.of(), List.of()))));
    }

    static void addRoutes(Node node, Routes routes, Function<WebRequest, String> playerOf) {
        routes.resource("/", "rooms/index.html");
        routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
        List.of("style.css", "demo/favicon.svg", "rooms/room.js").forEach(file -> routes.resource("/" + file, file));
        routes.withPublicAccess()
                .events(
                        "/ranking",
                        request -> ServerSentEvents.of(
                                node.entity(Ranking.class, Ranking.TODAY).watch(new Ranking.Top())));
        routes.withPublicAccess()
                .events(
                        "/rooms/{id}",
                        request -> ServerSentEvents.of(
                                node.entity(Room.class, request.parameter("id")).watch(new Room.Show())));

        routes.withPublicAccess()
                .events(
                        "/rooms/{id}/players/{player}",
                        request -> ServerSentEvents.joiningWithDiffs(
                                node.presence(request.parameter("id")), playerOf.apply(request)));
        routes.postAsync(
                "/rooms/{id}/players/{player}",
                request -> request.once(node.entity(Room.class, request.parameter("id")))
                        .ask(new Room.Say(playerOf.apply(request), request.body()))
                        .thenApply(done -> WebResponse.noContent()));
    }
}
