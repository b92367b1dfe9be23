package dev.muster.benchmarks.membership;

/** What a message between members is for. */
enum TrafficCategory {
    /** Muster's failure detection. */
    SWIM("SWIM"),
    /** Muster's leases, by which members are downed. */
    LEASES("leases"),
    /** Pekko Cluster's failure detection; beneath Muster it watches the links. */
    HEARTBEATS("Pekko's heartbeats"),
    /** How Pekko Cluster's members learn who is one. */
    GOSSIP("Pekko's gossip"),
    /** All else, which is what Pekko's remoting says for itself. */
    REMOTING("remoting");

    private static final String MUSTER_PACKAGE = "dev.muster.membership.";
    private static final String PEKKO_CLUSTER_PACKAGE = "org.apache.pekko.cluster.";

    private final String title;

    TrafficCategory(String title) {
        this.title = title;
    }

    /** The name in tables. */
    String title() {
        return title;
    }

    /**
     * The part to which a message belongs.
     *
     * @param className the name of its class
     * @param recipientPath the path of the actor it is for, as far as the message says
     */
    static TrafficCategory classify(String className, String recipientPath) {
        if (className.startsWith(MUSTER_PACKAGE)) {
            return recipientPath.endsWith("downingProvider") ? LEASES : SWIM;
        }
        if (className.startsWith(PEKKO_CLUSTER_PACKAGE)) {
            return className.contains("Heartbeat") ? HEARTBEATS : GOSSIP;
        }
        return REMOTING;
    }
}
