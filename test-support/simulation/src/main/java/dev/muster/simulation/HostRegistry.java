package dev.muster.simulation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Every host that was ever named, in the order in which it was. */
final class HostRegistry<M> {
    private final long linkSeed;
    private final long timingSeed;
    private final Map<String, VirtualHost<M>> byName = new HashMap<>();
    private final List<VirtualHost<M>> inOrder = new ArrayList<>();

    HostRegistry(long linkSeed, long timingSeed) {
        this.linkSeed = linkSeed;
        this.timingSeed = timingSeed;
    }

    VirtualHost<M> getOrCreate(String name) {
        VirtualHost<M> host = byName.get(name);
        if (host == null) {
            host = new VirtualHost<>(name, inOrder.size(), linkSeed, timingSeed);
            byName.put(name, host);
            inOrder.add(host);
        }
        return host;
    }

    List<VirtualHost<M>> getOrCreate(Collection<String> names) {
        List<VirtualHost<M>> found = new ArrayList<>(names.size());
        names.forEach(name -> found.add(getOrCreate(name)));
        return found;
    }

    /** What runs at {@code name}, or null. */
    @Nullable
    VirtualProcess<M> findProcess(String name) {
        VirtualHost<M> host = byName.get(name);
        return host == null ? null : host.process;
    }

    /** What runs at {@code name}; fails when nothing does. */
    VirtualProcess<M> requireProcess(String name) {
        VirtualProcess<M> process = findProcess(name);
        if (process == null) {
            throw new IllegalStateException("No node is running at [" + name + "]");
        }
        return process;
    }

    /** The names at which something runs, sorted. */
    List<String> runningHostNames() {
        List<String> names = new ArrayList<>();
        for (VirtualHost<M> host : inOrder) {
            if (host.process != null) {
                names.add(host.name);
            }
        }
        names.sort(null);
        return names;
    }

    void removeAllCuts() {
        inOrder.forEach(VirtualHost::removeAllCuts);
    }
}
