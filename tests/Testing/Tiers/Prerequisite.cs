using Xunit;

namespace Testing;

/// <summary>Fails a test whose prerequisite is missing. Tests are never skipped.</summary>
public static class Prerequisite
{
    /// <param name="purpose">What needs root, such as "Mounting a file system".</param>
    public static void RequireRoot(string purpose)
    {
        RequireTier2("root");
        if (!Environment.IsPrivilegedProcess)
            throw new IOException($"{purpose} requires root. Run `sudo make test-all`.");
    }

    /// <summary>Keeps tier 1 independent of everything but the SDK, even on a machine that has more.</summary>
    public static void RequireTier2(string need)
    {
        if (TestContext.Current.TestAssembly is not null && Selection.Current.Tier == 1)
            throw new InvalidOperationException($"This test needs {need}, so it must be marked [Tier2].");
    }
}
