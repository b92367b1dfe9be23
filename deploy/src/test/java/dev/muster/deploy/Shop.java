package dev.muster.deploy;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** The application in the container image. It hard-codes no addresses, stores or keys. */
public final class Shop {
    private Shop() {}

    public static final class Till extends DurableEntity<Till, Long> {
        public sealed interface Command<R> extends Request<Till, R> permits Sell {}

        public record Sell() implements Command<Long> {}

        public Till() {
            super(0L);
            on(Sell.class, sell -> save(state() + 1).thenReply(sold -> sold));
        }
    }

    public static void main(String[] arguments) {
        Node.named("shop")
                .entity(Till.class, Till::new)
                .web(Integer.parseInt(System.getenv("MUSTER_WEB_PORT")), (node, routes) -> {
                    routes.post("/tills/{id}", request -> {
                        long sold =
                                node.entity(Till.class, request.parameter("id")).await(new Till.Sell());
                        return WebResponse.text(String.valueOf(sold));
                    });
                    routes.withToken()
                            .get(
                                    "/members",
                                    request -> WebResponse.text(String.valueOf(
                                            node.membership().members().size())));
                })
                .startOrExit();
    }
}
