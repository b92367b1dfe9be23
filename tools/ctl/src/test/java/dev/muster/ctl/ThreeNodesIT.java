package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.ctl.Shop.Bell;
import dev.muster.ctl.Shop.Cart;
import dev.muster.ctl.Shop.Order;
import dev.muster.ctl.Shop.Price;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Runs every command through n1 against three processes: while all are healthy, while n3 is paused, and after n3 is
 * killed. Member n2 has no web server. A command that hangs fails the test by timeout.
 */
class ThreeNodesIT {
    private String url;
    private ClusterNode first;
    private ClusterNode second;
    private ClusterNode third;

    /** Ids of carts on the second and on the third node. */
    private String onSecond;

    private String onThird;

    /** The id of a price on the second node, whose location the first node has never looked up. */
    private String price;

    @BeforeAll
    static void token() {
        Shop.writeToken();
    }

    @Test
    @Tag("slow")
    @ClusterTest(
            nodes = 3,
            setup = Shop.class,
            jvmFlags = {"-Dmuster.downing.local.stable-after=600s", "-Dmuster.downing.local.give-up-after=600s"})
    void each_command_responds_while_one_of_three_nodes_is_paused(Cluster cluster) {
        fill(cluster);
        String thirdsPages = third.call(node -> node.webAddress().toString());
        expect("status", 0, "test is healthy but NEEDS ATTENTION: 3 of 3 members are ready");
        expect("locks --json", 0, run -> assertThat(run.column("name")).containsExactly("of-n2", "of-n3", "of-n3"));
        expect("hot Bell --limit 2 --json", 0, hasRowsOf(second, third));
        expect("workflows --stuck", 1, "no address for n2", "no address for n3");
        expect("memory --json", 0, hasRowsOf(first, second, third));
        expect(
                "shards Cart --json",
                0,
                run -> assertThat(run.column("shard")).doesNotHaveDuplicates().hasSize(16));

        third.pause();
        whileOneStandsStill();
        CtlRun direct = CtlRun.at(thirdsPages, "status", "--timeout", "1s");
        assertThat(direct.err()).contains("did not respond within 1 s");
        assertThat(direct.code()).isEqualTo(3);

        third.kill();
        whenOneHasEnded();

        expect("drain " + second.address(), 0, second.address() + " has left the cluster");
        expect("members --json", 0, run -> assertThat(run.column("address")).containsExactly(first.address()));
        String id = onSecond;
        assertThat(first.<Integer>call(node -> node.entity(Cart.class, id).await(new Cart.Add("more"))))
                .isEqualTo(2);
        expect("drain " + first.address(), 1, "no other member is up");
    }

    /** Runs the commands concurrently, because most of them wait for the paused member. */
    private void whileOneStandsStill() {
        String silent = "muster ctl: " + third.address() + " did not answer within 3 s";
        String unreachable = third.address() + " is unreachable";
        expect("status", 1, "NOT healthy: 2 of 3 members report that they are ready; " + unreachable, silent);
        List<Runnable> commands = List.of(
                () -> expect(
                        "members --json",
                        0,
                        run -> assertThat(run.column("reachable")).containsExactlyInAnyOrder("true", "true", "false")),
                () -> expect("shards", 5, second.address(), silent),
                () -> expect("hot Bell", 5, second.address(), silent),
                () -> expect(
                        "decisions", 5, "no member has been downed, according to the members that responded", silent),
                () -> expect("memory", 5, second.address(), silent),
                () -> expect("slow", 5, silent),
                () -> expect("locks", 5, "of-n2", "waits", silent),
                () -> expect("workflows --stuck", 1, "no address for n2", silent),
                () -> expect("log debug com.example", 5, second.address(), "DEBUG", silent),
                () -> expect("where Cart " + onSecond, 0, " on " + second.address()),
                () -> expect("where Cart " + onThird, 1, " on " + third.address() + ", which is unreachable"),
                () -> expect("where Price " + price, 0, " on " + second.address()),
                () -> expect("entity Cart " + onThird, 0, "\"last\" : \"tea\""),
                () -> expect("events Cart --since 1h", 0, onThird + " #1  Added {\"item\":\"tea\"}"),
                () -> expect("journal size", 0, "journal.db] uses"),
                () -> expect("journal backup", 0, "backups", "events of"),
                () -> expect("drain " + second.address(), 1, "was not drained: " + unreachable));
        commands.stream()
                .map(command -> CompletableFuture.runAsync(command, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(isDebugged(second)).isTrue();
    }

    private void whenOneHasEnded() {
        expect("status", 0, "test is healthy but NEEDS ATTENTION: 2 of 2 members are ready");
        expect(
                "members --json",
                0,
                run -> assertThat(run.column("address")).containsExactlyInAnyOrder(first.address(), second.address()));
        expect("decisions", 0, "downed " + third.address());
        expect("where Cart " + onThird, 0, run -> assertThat(run.out()).doesNotContain(third.address()));
        expect("shards", 0, first.address(), second.address());
        expect("hot Bell --json", 0, hasRowsOf(second));
        expect("locks --json", 0, run -> assertThat(run.column("waitsFor")).containsExactly("null", "null"));
        expect("workflows --stuck", 1, "no address for n2", "no address for n3");
        expect("entity Cart " + onThird, 0, "\"last\" : \"tea\"");
        expect("events Cart --since 1h", 0, onThird + " #1");
        expect("journal size", 0, "journal.db] uses");
        expect("journal backup", 0, "events of");
        expect("log inherit com.example --member " + second.address(), 0, "INHERIT");
        assertThat(List.of(isDebugged(first), isDebugged(second))).containsExactly(true, false);
        expect("drain " + third.address(), 2, "must match exactly one of the members");
    }

    @Test
    @Tag("slow")
    void a_drained_process_exits_with_code_0_even_if_other_threads_are_running(@TempDir Path data) throws Exception {
        Path log = data.resolve("log");
        Process node = CtlRun.java("-cp", System.getProperty("java.class.path"), Shop.class.getName(), data.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            url = await().atMost(Shop.PATIENCE).until(() -> pagesIn(log), pages -> !pages.isEmpty());

            expect("drain 127.0.0.1 --force --timeout 2m", 0, "127.0.0.1:");

            assertThat(node.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(Files.readString(log)).contains("muster: this node was drained by an operator");
            assertThat(node.exitValue()).isZero();
        } finally {
            node.destroyForcibly();
        }
    }

    private static String pagesIn(Path log) throws IOException {
        return Files.readAllLines(log).stream()
                .filter(line -> line.startsWith("pages "))
                .map(line -> line.substring("pages ".length()))
                .findFirst()
                .orElse("");
    }

    private void fill(Cluster cluster) {
        cluster.awaitAllUp();
        first = cluster.node("n1");
        second = cluster.node("n2");
        third = cluster.node("n3");
        url = first.call(node -> node.webAddress().toString());
        first.run(node -> IntStream.range(0, 100)
                .forEach(i -> node.entity(Cart.class, "id-" + i).await(new Cart.Add("tea"))));
        onSecond = idOn(cluster, second, Cart.class, (node, id) -> {});
        onThird = idOn(cluster, third, Cart.class, (node, id) -> {});
        price = idOn(
                cluster,
                second,
                Price.class,
                (node, id) -> node.entity(Price.class, id).await(new Price.Drop()));
        for (ClusterNode owner : List.of(second, third)) {
            String order = idOn(
                    cluster,
                    owner,
                    Order.class,
                    (node, id) -> node.entity(Order.class, id).await(Order.status()));
            String bell = idOn(
                    cluster,
                    owner,
                    Bell.class,
                    (node, id) -> node.entity(Bell.class, id).await(new Bell.Ring()));
            String name = owner.name();
            owner.run(node -> {
                node.entity(Order.class, order).await(Order.start(new Order.Plan(name)));
                IntStream.range(0, 500)
                        .forEach(i -> node.entity(Bell.class, bell).await(new Bell.Ring()));
            });
        }
        second.run(node -> node.locks().acquire("of-n2", Shop.PATIENCE));
        third.run(node -> node.locks().acquire("of-n3", Shop.PATIENCE));
        first.run(node -> new Thread(() -> node.locks().acquire("of-n3", Duration.ofHours(1))).start());
    }

    /** Sends a request to an entity so that its shard is allocated. */
    private interface Use extends Serializable {
        void of(Node node, String id);
    }

    private String idOn(Cluster cluster, ClusterNode owner, Class<?> type, Use use) {
        for (int i = 0; i < 100; i++) {
            String id = "id-" + i;
            second.run(node -> use.of(node, id));
            if (cluster.ownerOf(type, id).equals(owner)) {
                return id;
            }
        }
        throw new AssertionError(owner + " hosts no " + type.getSimpleName());
    }

    private static Consumer<CtlRun> hasRowsOf(ClusterNode... members) {
        return run -> assertThat(run.column("member"))
                .contains(Stream.of(members).map(ClusterNode::address).toArray(String[]::new));
    }

    private static boolean isDebugged(ClusterNode member) {
        return member.call(node -> LoggerFactory.getLogger("com.example.Shop").isDebugEnabled());
    }

    private void expect(String command, int code, String... texts) {
        expect(command, code, run -> assertThat(run.out() + run.err()).contains(texts));
    }

    /**
     * Retries the command, because the cluster may not have detected a change yet, or a member on a busy machine may
     * not respond in time.
     */
    private void expect(String command, int code, Consumer<CtlRun> check) {
        await(command).atMost(Shop.PATIENCE).pollDelay(Duration.ZERO).untilAsserted(() -> {
            CtlRun run = CtlRun.at(url, command.split(" ", -1));
            assertThat(run.code()).as(run.toString()).isEqualTo(code);
            check.accept(run);
        });
    }
}
