abstract class Context {
    Node node;
    Routes routes;

    abstract String userOf(WebRequest request);
}
