namespace Operator.Api.Schema;

/// <summary>Upper bounds that several fields share.</summary>
public static class Limits
{
    /// <summary>Durations are limited to about a century, because Go cannot represent more than 292 years.</summary>
    public const int MaxHours = 876_000,
        MaxSeconds = 999_999_999;

    /// <summary>Members in a status or in a member list. Both are untrusted input.</summary>
    public const int MaxMembers = 20;
}
