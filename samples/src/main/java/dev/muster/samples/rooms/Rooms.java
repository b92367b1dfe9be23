package dev.muster.samples.rooms;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebResponse;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;

/** Runs the game. Start it with {@code ./muster rooms}. A real game would take the player's name from a session. */
public final class Rooms {
    private Rooms() {}

    /** Serves the game until the process exits. The optional argument is the port, 8092 by default. */
    public static void main(String[] arguments) {
        Node node = nodeBuilder()
                .data(Path.of(System.getProperty("muster.demo.folder", "data"), "rooms"))
                .settings(Map.of("muster.web-sockets", "on")) // No route relies on a proxy's access rules.
                .web(arguments.length == 0 ? 8092 : Integer.parseInt(arguments[0]), Rooms::addRoutes)
                .startOrExit();
        System.out.println("Play at " + node.webAddress() + ", and open a second tab for another player");
    }

    static Node.Builder nodeBuilder() {
        return Node.named("rooms")
                .entity(Room.class, Room::new)
                .entity(Ranking.class, Ranking::new)
                .schedule("reset", "0 3 * * *", ZoneOffset.UTC, Ranking.class, Ranking.TODAY, new Ranking.Reset());
    }

    private static void addRoutes(Node node, Routes routes) {
        routes.resource("/", "rooms/index.html");
        routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
        List.of("style.css", "demo/favicon.svg", "rooms/room.js").forEach(file -> routes.resource("/" + file, file));
        routes.events(
                "/ranking",
                request -> ServerSentEvents.of(
                        node.entity(Ranking.class, Ranking.TODAY).watch(new Ranking.Top())));
        routes.events(
                "/rooms/{id}",
                request -> ServerSentEvents.of(
                        node.entity(Room.class, request.parameter("id")).watch(new Room.Show())));
        routes.events(
                "/rooms/{id}/{player}",
                request ->
                        ServerSentEvents.joining(node.presence(request.parameter("id")), request.parameter("player")));
        routes.post("/rooms/{id}/{player}", request -> {
            request.once(node.entity(Room.class, request.parameter("id")))
                    .await(new Room.Say(request.parameter("player"), request.body()));
            return WebResponse.noContent();
        });
    }
}
