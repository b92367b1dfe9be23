package dev.muster.client;

import dev.muster.client.Shop.Account;
import dev.muster.client.Shop.Counter;
import dev.muster.client.Shop.Mirror;
import dev.muster.client.Shop.Refund;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import java.nio.file.Path;
import java.util.Optional;

final class ShopNode {
    private ShopNode() {}

    /** Starts a node on which the entity {@code private} requires a token. */
    static Node start(Path data) {
        return Node.named("shop")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Counter.class, Counter::new)
                .entity(Account.class, Account::new)
                .entity(Mirror.class, Mirror::new)
                .entity(Refund.class, Refund::new)
                .api(
                        0,
                        api -> api.expose(Counter.class, Counter.Add.class, Counter.Reset.class)
                                .exposeQueries(Counter.class, Counter.Get.class, Counter.Add.class)
                                .expose(Account.class, Account.Deposit.class)
                                .expose(
                                        Mirror.class,
                                        Mirror.Echo.class,
                                        Mirror.GetId.class,
                                        Mirror.Crash.class,
                                        Mirror.Measure.class)
                                .exposeWorkflow(Refund.class)
                                .exposeResult(Refund.class)
                                .checkWatches(call -> true)
                                .authorize(call -> !call.id().equals("private")
                                        || call.caller().header("Authorization").equals(Optional.of("Bearer secret"))))
                .start();
    }
}
