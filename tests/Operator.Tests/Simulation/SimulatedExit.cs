namespace Operator.Tests;

/// <summary>How a store exited. The codes are those in store/docs/trouble.md.</summary>
sealed record SimulatedExit(int Code, string Message)
{
    public static readonly SimulatedExit Removed = new(0, "the member has been permanently removed from the cluster");

    public static readonly SimulatedExit DataMissing = new(10, "any message");
}
