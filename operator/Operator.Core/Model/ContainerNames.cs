namespace Operator.Core.Model;

/// <summary>The names of the containers that the operator adds to a member's pod.</summary>
public static class ContainerNames
{
    public const string Store = "store";
    public const string Agent = "backup-agent";
    public const string Restore = "restore";
}
