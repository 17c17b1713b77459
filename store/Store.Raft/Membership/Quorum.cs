namespace Store.Raft.Membership;

/// <summary>Provides majority quorum calculations.</summary>
public static class Quorum
{
    /// <summary>Returns the quorum size for the given number of voters.</summary>
    public static int Size(int voters) => (voters / 2) + 1;

    /// <summary>
    /// Returns the highest value that a majority of the voters has reached, or zero if there are no voters. For
    /// example, the result for the values 9, 5 and 7 is 7. The <paramref name="values"/> span is sorted in place.
    /// </summary>
    internal static ulong MajorityValue(Span<ulong> values)
    {
        if (values.IsEmpty)
            return 0;
        values.Sort();
        return values[values.Length - Size(values.Length)];
    }

    internal static VoteOutcome Tally(int voters, int granted, int rejected)
    {
        if (granted >= Size(voters))
            return VoteOutcome.Won;
        return voters - rejected < Size(voters) ? VoteOutcome.Lost : VoteOutcome.Pending;
    }
}

enum VoteOutcome
{
    Pending,
    Won,
    Lost,
}
