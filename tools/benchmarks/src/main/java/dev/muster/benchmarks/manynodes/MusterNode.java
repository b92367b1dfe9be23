package dev.muster.benchmarks.manynodes;

import dev.muster.membership.Member;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/** A Muster node with the default settings of the {@code lan} profile, on SQLite. */
record MusterNode(Node node, NodeLease lease) implements HostedNode {
    /** Starts a node and waits until it is ready. */
    static MusterNode start(int port, List<Integer> seedPorts, Path dataDirectory) {
        Node node = Node.named("bench")
                .profile(Profile.LAN)
                .host(NodeHost.ADDRESS)
                .port(port)
                .seeds(seedPorts.stream()
                        .map(seed -> NodeHost.ADDRESS + ":" + seed)
                        .toArray(String[]::new))
                .initialNodes(seedPorts.size())
                .data(dataDirectory)
                .entity(Tally.class, Tally::new)
                .start();
        MessageCounter.countDatagramsOf(node.system().classicSystem());
        return new MusterNode(node, NodeLease.of(node.system()));
    }

    CompletionStage<Long> increment(int entity, String idempotencyKey) {
        return node.entity(Tally.class, Integer.toString(entity))
                .once(idempotencyKey)
                .ask(new Tally.Increment());
    }

    @Override
    public ActorSystem system() {
        return node.system().classicSystem();
    }

    @Override
    public boolean seesMembers(int count) {
        Collection<Member> members = node.membership().members();
        return members.size() == count
                && members.stream().allMatch(member -> member.status() == Member.Status.UP && member.isReachable());
    }

    @Override
    public boolean hasLease() {
        return lease.isValid();
    }

    @Override
    public CompletionStage<Long> read(int entity) {
        return node.entity(Tally.class, Integer.toString(entity)).ask(new Tally.Read());
    }

    @Override
    public void leave() {
        node.close();
    }
}
