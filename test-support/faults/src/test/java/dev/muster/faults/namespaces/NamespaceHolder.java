package dev.muster.faults.namespaces;

import java.util.List;

/**
 * Opens a network with two nodes, prints the process IDs that hold their namespaces on one line, and waits until
 * standard input ends.
 */
public final class NamespaceHolder {
    private NamespaceHolder() {}

    public static void main(String[] arguments) throws Exception {
        NamespaceNetwork network = NamespaceNetwork.open(1);
        System.out.println(pid(network.attach("n1").commandPrefix()) + " "
                + pid(network.attach("n2").commandPrefix()));
        System.exit(System.in.read());
    }

    static long pid(List<String> commandPrefix) {
        return Long.parseLong(commandPrefix.get(commandPrefix.indexOf("--target") + 1));
    }
}
