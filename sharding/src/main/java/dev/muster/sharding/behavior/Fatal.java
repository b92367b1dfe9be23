package dev.muster.sharding.behavior;

/** Tells what ends the process from what ends one entity. */
public final class Fatal {
    private Fatal() {}

    /**
     * Says that whoever caught {@code thrown} may go on after it: it is anything but an error of the virtual machine, of which only an
     * overflow of the stack is over once it is caught.
     *
     * @throws VirtualMachineError if it is another one of these
     */
    public static Throwable survived(Throwable thrown) {
        if (thrown instanceof VirtualMachineError fatal && !(thrown instanceof StackOverflowError)) {
            throw fatal;
        }
        return thrown;
    }
}
