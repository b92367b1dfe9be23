package dev.muster.benchmarks.membership;

/** The protocol to which a message between members belongs. The constant names are keys in the child's replies. */
enum TrafficCategory {
    /** Muster's failure detection. */
    SWIM("SWIM"),
    /** Muster's node leases, on which downing is based. */
    LEASES("leases"),
    /** Pekko Cluster's heartbeats. Under Muster they monitor the links between members. */
    HEARTBEATS("Pekko's heartbeats"),
    /** Pekko Cluster's membership gossip. */
    GOSSIP("Pekko's gossip"),
    /** All other messages, which are the control messages of Pekko's remoting. */
    REMOTING("remoting");

    private static final String MUSTER_PACKAGE = "dev.muster.membership.";
    private static final String PEKKO_CLUSTER_PACKAGE = "org.apache.pekko.cluster.";

    private final String title;

    TrafficCategory(String title) {
        this.title = title;
    }

    /** Returns the name used in result tables. */
    String title() {
        return title;
    }

    /**
     * Returns the category of a message.
     *
     * @param className the name of the message's class
     * @param recipientPath the path of the recipient, or an empty string if the message does not contain it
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
