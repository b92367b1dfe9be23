package com.example.invoices;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.util.Optional;

/** Every entity id begins with its tenant, as in {@code acme:17}. */
final class Tenants {
    private Tenants() {}

    static String of(String entityId) {
        return entityId.split(":", 2)[0];
    }

    static void check(String entityId, RequestContext context) {
        if (!context.get("tenant").equals(Optional.of(Tenants.of(entityId)))) {
            throw RequestRejected.withCode("forbidden", "This belongs to another tenant.");
        }
    }
}
