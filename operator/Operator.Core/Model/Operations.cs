using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The kinds of <see cref="OperationStatus"/>.</summary>
public static class Operations
{
    public const string Bootstrap = "BootstrapCluster";
    public const string Add = "AddMember";
    public const string Remove = "RemoveMember";

    /// <summary>
    /// Creates the status of a new operation. Its ID is derived from the kind and the member. Member numbers are never
    /// reused, so the same operation cannot start twice.
    /// </summary>
    public static OperationStatus Start(string kind, MemberName member, DateTime now) =>
        new()
        {
            Id = $"{kind}-{member}".ToLowerInvariant(),
            Kind = kind,
            Member = member.ToString(),
            StartedAt = now,
        };
}
