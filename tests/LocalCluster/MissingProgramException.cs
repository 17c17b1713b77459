namespace LocalCluster;

/// <summary>Indicates that a required program is not installed. xunit reports the test as skipped.</summary>
/// <param name="reason">The skip reason, which names the program and explains how to install it.</param>
public sealed class MissingProgramException(string reason) : IOException(SkipPrefix + reason)
{
    /// <summary>xunit skips a test that throws an exception whose message starts with this prefix.</summary>
    const string SkipPrefix = "$XunitDynamicSkip$";

    public string Reason { get; } = reason;
}
