package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** States, reminders and remembered entities whose shards follow from a placement key. Added by 846288a6. */
final class PlacementContent implements StoreContent {
    /** Includes a shared key, a repeated separator, an empty key and an id without a separator. */
    static final List<String> IDS = List.of("berlin/1", "berlin/2", "zürich/1/2", "/1", "oslo");

    final Set<String> activeLamps = ConcurrentHashMap.newKeySet();
    final Set<String> inspectedDevices = ConcurrentHashMap.newKeySet();

    private final boolean isGateOpen;

    PlacementContent(boolean isGateOpen) {
        this.isGateOpen = isGateOpen;
    }

    @PlacementKey(group = "site", separator = "/")
    static final class Device extends DurableEntity<Device, String> {
        record Install(String label) implements Request<Device, Void> {}

        /** Fails while the gate is closed, so its reminder stays pending. */
        record Inspect() implements Request<Device, Void> {}

        Device(boolean isGateOpen, Set<String> inspected) {
            super("");
            on(
                    Install.class,
                    install -> save(install.label())
                            .remind("inspect", Duration.ofSeconds(1), new Inspect())
                            .thenDone());
            on(Inspect.class, inspect -> {
                if (!isGateOpen) {
                    throw new IllegalStateException("the gate is closed");
                }
                return save(state()).thenRun(inspected::add).thenDone();
            });
        }
    }

    @PlacementKey(group = "site", separator = "/")
    static final class Lamp extends Entity<Lamp> {
        record Light() implements Request<Lamp, Void> {}

        private final Set<String> active;

        Lamp(Set<String> active) {
            this.active = active;
            on(Light.class, light -> done());
        }

        @Override
        protected void onActivate() {
            active.add(id());
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Device.class, () -> new Device(isGateOpen, inspectedDevices))
                .entity(
                        Lamp.class,
                        () -> new Lamp(activeLamps),
                        EntitySettings.defaults().withRemember(Remember.ENTITIES));
    }

    @Override
    public void write(Node node) {
        for (String id : IDS) {
            ask(node, Device.class, id, new Device.Install(id));
            ask(node, Lamp.class, id, new Lamp.Light());
        }
    }
}
