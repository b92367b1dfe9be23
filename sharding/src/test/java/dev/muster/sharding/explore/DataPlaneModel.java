package dev.muster.sharding.explore;

import dev.muster.membership.NodeId;
import dev.muster.simulation.StateDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The complete state of a run: nodes, activations, threads, grace periods and delivered messages. {@link EnabledSteps}
 * computes the enabled steps, and {@link StepRunner} executes them.
 */
final class DataPlaneModel {
    static final long RETRY = 10;
    private static final int NODES_AT_MOST = 16;
    static final long PATIENCE = 1_000_000;

    final Scenario scenario;
    final Fault fault;
    final List<ModelNode> hosts = new ArrayList<>();
    final TreeMap<Integer, ModelMailbox> activations = new TreeMap<>();
    /** The senders, then the receiving ends of the streams, then one thread per node that delivers held messages. */
    final List<ModelThread> agents = new ArrayList<>();

    final List<GracePeriod> graces = new ArrayList<>();
    /** Per sender: how many messages it has begun to send to each entity. */
    final int[][] begun;
    /** Per sender: the number of the last message that each entity has handled. */
    final int[][] handled;
    /** Per sender: the highest message number that a crash may have lost. */
    final int[] forgiven;

    /** Chooses the entity of each message. If null, a sender addresses the entities in turn. */
    @Nullable
    RandomGenerator chance;

    int runs;
    int epochs;
    int home;
    boolean quiet;
    boolean moving;
    int passivations;
    int handOffs;
    int surrenders;
    int crashes;
    int retries;
    int forcedRetries;

    DataPlaneModel(Scenario scenario, Fault fault) {
        this.scenario = scenario;
        this.fault = fault;
        int nodes = scenario.nodes();
        int senders = scenario.senders().size();
        for (int i = 0; i < nodes; i++) {
            hosts.add(new ModelNode(i, nodes, scenario.entities()));
            hosts.get(i).leased = i == 0 || scenario.limits().change() != Scenario.Change.JOINING;
        }
        scenario.senders().forEach(node -> agents.add(new ModelThread(node)));
        for (int i = 0; i < nodes * nodes; i++) {
            agents.add(new ModelThread(i % nodes));
        }
        for (int i = 0; i < nodes; i++) {
            agents.add(new ModelThread(i));
        }
        begun = new int[senders][scenario.entities()];
        handled = new int[senders][scenario.entities()];
        forgiven = new int[senders];
    }

    NodeId id(int node) {
        return id(node, hosts.get(node).generation);
    }

    static NodeId id(int node, int generation) {
        return new NodeId("n" + node, 1, 1 + node + (long) generation * NODES_AT_MOST);
    }

    static int indexOf(NodeId id) {
        return (int) ((id.uid() - 1) % NODES_AT_MOST);
    }

    int streamEnd(int from, int to) {
        return scenario.senders().size() + from * scenario.nodes() + to;
    }

    int drainer(int node) {
        return scenario.senders().size() + scenario.nodes() * scenario.nodes() + node;
    }

    ModelMailbox activation(int run) {
        ModelMailbox activation = activations.get(run);
        if (activation == null) {
            throw new AssertionError("no activation " + run);
        }
        return activation;
    }

    /** Records that an entity handles a message, and checks that no message was duplicated, reordered or skipped. */
    void handle(Item message) {
        int last = handled[message.b()][message.a()];
        if (message.c() <= last) {
            throw new Violation(message + " was handled after number " + last);
        }
        if (message.c() > last + 1 && message.c() - 1 > forgiven[message.b()]) {
            throw new Violation(message + " was handled next after number " + last);
        }
        handled[message.b()][message.a()] = message.c();
    }

    /** Returns whether the node is leaving, and so loses the shard even if it has not prepared the hand-off. */
    boolean isLeaving(ModelNode host) {
        return host.index == 0 && handOffs > 0 && scenario.limits().change() == Scenario.Change.LEAVING;
    }

    /** Checks that no message was lost. Called when only optional steps remain. */
    void checkEnd() {
        for (int sender = 0; sender < handled.length; sender++) {
            ModelNode host = hosts.get(scenario.senders().get(sender));
            for (int entity = 0; host.alive && entity < scenario.entities(); entity++) {
                int last = Math.max(handled[sender][entity], forgiven[sender]);
                if (last < begun[sender][entity]) {
                    throw new Violation("of " + begun[sender][entity] + " messages of sender " + sender + " to entity "
                            + entity + " the last handled is " + handled[sender][entity]);
                }
            }
        }
    }

    private DataPlaneModel(DataPlaneModel other) {
        scenario = other.scenario;
        fault = other.fault;
        begun = new int[other.begun.length][];
        handled = new int[begun.length][];
        forgiven = new int[begun.length];
    }

    DataPlaneModel copy() {
        DataPlaneModel copy = new DataPlaneModel(this);
        hosts.forEach(host -> copy.hosts.add(host.copy()));
        activations.forEach((run, activation) -> copy.activations.put(run, activation.copy()));
        agents.forEach(agent -> copy.agents.add(agent.copy()));
        copy.graces.addAll(graces);
        for (int i = 0; i < begun.length; i++) {
            copy.begun[i] = begun[i].clone();
            copy.handled[i] = handled[i].clone();
            copy.forgiven[i] = forgiven[i];
        }
        copy.runs = runs;
        copy.epochs = epochs;
        copy.home = home;
        copy.quiet = quiet;
        copy.moving = moving;
        copy.passivations = passivations;
        copy.handOffs = handOffs;
        copy.surrenders = surrenders;
        copy.crashes = crashes;
        copy.retries = retries;
        copy.forcedRetries = forcedRetries;
        return copy;
    }

    StateDigest.Value digest() {
        StateDigest digest = new StateDigest();
        hosts.forEach(host -> host.digest(digest));
        digest.add(activations.size());
        activations.values().forEach(activation -> activation.digest(digest));
        agents.forEach(agent -> agent.digest(digest));
        digest.add(graces.size());
        for (GracePeriod grace : graces) {
            digest.add(grace.node() + 4096L * grace.turn());
            digest.add(grace.inside());
        }
        for (int i = 0; i < begun.length; i++) {
            digest.add(Arrays.hashCode(begun[i]) * 65_536L + Arrays.hashCode(handled[i]));
            digest.add(forgiven[i]);
        }
        digest.add(runs * 1024L + epochs);
        digest.add(home + 8L * (quiet ? 1 : 0) + 16L * (moving ? 1 : 0));
        digest.add(passivations + 16L * handOffs + 256L * surrenders + 4096L * crashes + 65_536L * retries);
        digest.add(forcedRetries);
        return digest.value();
    }
}
