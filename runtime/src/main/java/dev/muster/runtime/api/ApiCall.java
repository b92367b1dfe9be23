package dev.muster.runtime.api;

import dev.muster.runtime.Node;

/** A validated request that is about to be sent or watched, as the hook of {@link Api#authorize} sees it. Immutable. */
public final class ApiCall {
    private final Node node;
    private final Caller caller;
    private final Class<?> type;
    private final String id;
    private final Object request;
    private final boolean isWatch;

    ApiCall(Node node, Caller caller, Class<?> type, String id, Object request, boolean isWatch) {
        this.node = node;
        this.caller = caller;
        this.type = type;
        this.id = id;
        this.request = request;
        this.isWatch = isWatch;
    }

    /** Returns the node that has received the call, through which the hook can ask other entities. */
    public Node node() {
        return node;
    }

    /** Returns the sender. */
    public Caller caller() {
        return caller;
    }

    /** Returns the entity class. */
    public Class<?> type() {
        return type;
    }

    /** Returns the entity's id. */
    public String id() {
        return id;
    }

    /** Returns the request record, after any upcast. For a workflow's {@code Start} and {@code Run}, it returns the plan. */
    public Object request() {
        return request;
    }

    /** Returns whether this is a watch. While it is open, only {@link Api#checkWatches} is repeated. */
    public boolean isWatch() {
        return isWatch;
    }
}
