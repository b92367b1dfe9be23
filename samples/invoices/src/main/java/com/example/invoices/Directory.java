package com.example.invoices;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.Map;
import java.util.TreeMap;

/** The latest customer name of each account of one tenant. Its id is the tenant. */
public final class Directory extends DurableEntity<Directory, Directory.Names> {
    public record Names(Map<String, String> byAccount) {}

    public record Put(String account, String name) implements Request<Directory, Void> {}

    public record Remove(String account) implements Request<Directory, Void> {}

    public record Get() implements Request<Directory, Names> {}

    public Directory() {
        super(new Names(Map.of()));
        checkRequests((request, context) -> Tenants.check(id(), context));
        on(Put.class, put -> {
            Map<String, String> names = new TreeMap<>(state().byAccount());
            names.put(put.account(), put.name());
            return save(new Names(names)).thenDone();
        });
        on(Remove.class, remove -> {
            Map<String, String> names = new TreeMap<>(state().byAccount());
            names.remove(remove.account());
            return save(new Names(names)).thenDone();
        });
        on(Get.class, get -> reply(state()));
    }
}
