package dev.muster.runtime.tls;

/** What a set of TLS files is used for, which determines its settings and who has to accept its certificate. */
enum TlsRole {
    /** Mutual TLS between the nodes. */
    NODE("muster.tls", "other nodes"),

    /** The server of the HTTP API. */
    API("muster.api.tls", "clients"),

    /** The server of the web port. */
    WEB("muster.web-tls", "clients");

    private final String prefix;
    private final String peers;

    TlsRole(String prefix, String peers) {
        this.prefix = prefix;
        this.peers = peers;
    }

    String prefix() {
        return prefix;
    }

    /** Returns the full key of a setting, such as {@code password}. */
    String setting(String name) {
        return prefix + "." + name;
    }

    /** Names the other end of the connections, for messages. */
    String peers() {
        return peers;
    }
}
