abstract class Context {
    abstract boolean isSignedIn(WebRequest request);

    Node node;
    Routes routes;

    abstract String userOf(WebRequest request);
}
