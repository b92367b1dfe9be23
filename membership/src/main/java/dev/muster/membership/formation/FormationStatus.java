package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The observable progress of cluster formation. Thread safe. */
public final class FormationStatus {
    /** Runs the callbacks that callers attach to the stages, because those callbacks may block. */
    private final Executor callbackExecutor;

    private final StrangerLog strangerLog = new StrangerLog();
    private final CompletableFuture<Void> confirmed = new CompletableFuture<>();
    private final CompletableFuture<String> dissolved = new CompletableFuture<>();
    private volatile SortedSet<ContactPoint> contacts = Collections.emptySortedSet();
    private volatile @Nullable ClusterRecord record;
    private volatile boolean isAwaitingFirstAnswer;
    private volatile boolean hasFormed;
    private volatile Set<ContactPoint> membersWithoutStore = Set.of();
    private volatile long clusterId;
    private volatile String statusText = "";
    private volatile String discoveryProblem = "";

    FormationStatus(Executor callbackExecutor) {
        this.callbackExecutor = callbackExecutor;
    }

    void setContacts(SortedSet<ContactPoint> newContacts) {
        contacts = newContacts;
    }

    void setRecord(ClusterRecord next) {
        record = next;
    }

    /** Returns the cluster record as formation last read it, or an empty value before the first read. */
    public Optional<ClusterRecord> record() {
        return Optional.ofNullable(record);
    }

    public StrangerLog strangerLog() {
        return strangerLog;
    }

    boolean isConfirmed() {
        return confirmed.isDone();
    }

    void setAwaitingFirstAnswer(boolean isAwaiting) {
        isAwaitingFirstAnswer = isAwaiting;
    }

    /** Returns whether this node is waiting out a challenge of a recorded cluster that has never answered one. */
    public boolean isAwaitingFirstAnswer() {
        return isAwaitingFirstAnswer;
    }

    void setStatusText(String text) {
        statusText = text;
    }

    void setDiscoveryProblem(String problem) {
        discoveryProblem = problem;
    }

    void onStateAdvertised(AdvertisedState advertisedState) {
        if (advertisedState.clusterId() != 0) {
            clusterId = advertisedState.clusterId();
        }
        if (advertisedState.kind() == AdvertisedState.Kind.FORMING) {
            markFormed();
        } else if (advertisedState.isMember()) {
            confirmed.complete(null);
        }
    }

    void markFormed() {
        hasFormed = true;
    }

    /** Returns whether this node has taken part in forming a new cluster, as opposed to joining a running one. */
    public boolean hasFormed() {
        return hasFormed;
    }

    void setPeers(Map<NodeId, AdvertisedState> peers) {
        membersWithoutStore = peers.entrySet().stream()
                .filter(peer -> peer.getValue().isMember()
                        && peer.getValue().storeId() == 0
                        && peer.getValue().clusterId() != clusterId)
                .map(peer -> peer.getKey().contactPoint())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether the node at an address is a member of another cluster of this name, which has no store. */
    public boolean isInClusterWithoutStore(ContactPoint address) {
        return membersWithoutStore.contains(address);
    }

    void markDissolved(String reason) {
        dissolved.complete(reason);
    }

    /** Returns the contact points from the latest successful lookup. */
    public SortedSet<ContactPoint> contacts() {
        return contacts;
    }

    /** Returns a stage that completes when this node is a member of a confirmed cluster. */
    public CompletionStage<Void> confirmed() {
        return confirmed.thenRunAsync(() -> {}, callbackExecutor);
    }

    /** Returns a human-readable description of what this node is waiting for, or an empty string. */
    public String statusText() {
        return statusText;
    }

    /** Returns the current problem with the source of contact points, or an empty string if there is none. */
    public String discoveryProblem() {
        return discoveryProblem;
    }

    /** Returns a stage that completes with the reason when this node abandons its cluster or formation stops. */
    public CompletionStage<String> dissolved() {
        return dissolved.thenApplyAsync(reason -> reason, callbackExecutor);
    }

    /** Returns the id of the cluster that this node last belonged to, or 0 if there is none. */
    public long clusterId() {
        return clusterId;
    }
}
