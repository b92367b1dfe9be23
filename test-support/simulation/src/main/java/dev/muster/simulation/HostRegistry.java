package dev.muster.simulation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The hosts of a virtual network, in creation order. A host is created when its name is first used. */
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

    /** Returns the process running on the host, or null if there is none. */
    @Nullable
    VirtualProcess<M> findProcess(String name) {
        VirtualHost<M> host = byName.get(name);
        return host == null ? null : host.process;
    }

    /** Returns the process running on the host, and throws if there is none. */
    VirtualProcess<M> requireProcess(String name) {
        VirtualProcess<M> process = findProcess(name);
        if (process == null) {
            throw new IllegalStateException("No node is running at [" + name + "]");
        }
        return process;
    }

    /** Returns the sorted names of the hosts that have a running process. */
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
