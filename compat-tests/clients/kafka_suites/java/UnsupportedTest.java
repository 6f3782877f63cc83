package muir.suites;

/** Thrown if a test needs what a Muir process cannot provide. It is an Error, so that polling loops end at once. */
final class UnsupportedTest extends Error {
    private static final long serialVersionUID = 1;

    UnsupportedTest(String reason) {
        super(reason);
        TestRun.current().markUnsupported(reason);
    }
}
