package dev.muster.samples.rooms;

import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.WebRequest;
import java.time.Duration;

/** Runs the game behind a sign-in proxy, which puts the time of each request in a header that soon expires. */
public final class SignedInRooms {
    public static final Duration IDENTITY_LIFETIME = Duration.ofSeconds(15);

    private SignedInRooms() {}

    public static void main(String[] arguments) {
        Rooms.nodeBuilder()
                .web((node, routes) -> Rooms.addRoutes(node, routes, SignedInRooms::playerOf))
                .startOrExit();
    }

    private static String playerOf(WebRequest request) {
        double issuedSeconds = Double.parseDouble(request.header("X-Identity").orElse("0"));
        if (System.currentTimeMillis() - 1000 * issuedSeconds > IDENTITY_LIFETIME.toMillis()) {
            throw new HttpProblem(401, "the identity has expired");
        }
        return request.parameter("player");
    }
}
