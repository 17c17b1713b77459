namespace Operator.Tests;

/// <summary>Describes how a store process exited. The exit codes are listed in store/docs/troubleshooting.md.</summary>
sealed record SimulatedExit(int Code, string Message)
{
    public static readonly SimulatedExit Removed = new(0, "the member has been permanently removed from the cluster");

    public static readonly SimulatedExit DataMissing = new(10, "any message");

    public static readonly SimulatedExit DataIncompatible = new(12, "any message");
}
