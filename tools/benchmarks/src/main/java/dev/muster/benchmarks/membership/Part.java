package dev.muster.benchmarks.membership;

/** What a message between members is for. */
enum Part {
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

    private static final String MUSTER = "dev.muster.membership.";
    private static final String CLUSTER = "org.apache.pekko.cluster.";

    private final String title;

    Part(String title) {
        this.title = title;
    }

    /** The name in tables. */
    String title() {
        return title;
    }

    /**
     * The part to which a message belongs.
     *
     * @param type the name of its class
     * @param receiver the path of the actor it is for, as far as the message says
     */
    static Part of(String type, String receiver) {
        if (type.startsWith(MUSTER)) {
            return receiver.endsWith("downingProvider") ? LEASES : SWIM;
        }
        if (type.startsWith(CLUSTER)) {
            return type.contains("Heartbeat") ? HEARTBEATS : GOSSIP;
        }
        return REMOTING;
    }
}
