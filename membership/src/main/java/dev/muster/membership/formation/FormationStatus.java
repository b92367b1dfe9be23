package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import java.util.Collections;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** How formation goes: written by {@link FormationActor} alone, read by anyone. Thread safe. */
public final class FormationStatus {
    /** Runs what others attach to the futures here, which may take its time. */
    private final Executor callbackExecutor;

    private final CompletableFuture<Void> confirmed = new CompletableFuture<>();
    private final CompletableFuture<String> dissolved = new CompletableFuture<>();
    private volatile SortedSet<ContactPoint> contacts = Collections.emptySortedSet();
    private volatile String statusText = "";
    private volatile String discoveryProblem = "";

    /** Nothing is known yet. */
    FormationStatus(Executor callbackExecutor) {
        this.callbackExecutor = callbackExecutor;
    }

    void setContacts(SortedSet<ContactPoint> newContacts) {
        contacts = newContacts;
    }

    void setStatusText(String text) {
        statusText = text;
    }

    void setDiscoveryProblem(String problem) {
        discoveryProblem = problem;
    }

    void onStateAdvertised(AdvertisedState advertisedState) {
        if (advertisedState.isMember()) {
            confirmed.complete(null);
        }
    }

    void markDissolved(String reason) {
        dissolved.complete(reason);
    }

    /** The newest answer of the source. */
    public SortedSet<ContactPoint> contacts() {
        return contacts;
    }

    /** Completes when this node is a member of a cluster that is not taken back. */
    public CompletionStage<Void> confirmed() {
        return confirmed.thenRunAsync(() -> {}, callbackExecutor);
    }

    /** What this node waits for; empty when nothing. */
    public String statusText() {
        return statusText;
    }

    /** What is wrong with the source of contact points; empty when nothing. */
    public String discoveryProblem() {
        return discoveryProblem;
    }

    /** Completes with the reason when this node gives its cluster up. */
    public CompletionStage<String> dissolved() {
        return dissolved.thenApplyAsync(reason -> reason, callbackExecutor);
    }
}
