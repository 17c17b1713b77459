namespace Operator.Controller;

static class BackOff
{
    static readonly TimeSpan First = TimeSpan.FromMilliseconds(5);

    /// <summary>No longer, because a quota that is raised or a right that is given tells nobody, and because a
    /// StoreCluster of which a step fails is still to be looked after.</summary>
    static readonly TimeSpan Most = TimeSpan.FromSeconds(30);

    /// <summary>5 ms, 10 ms, 20 ms, ... up to half a minute, reached at the 14th failure in a row.</summary>
    public static TimeSpan After(int failures)
    {
        var milliseconds = First.TotalMilliseconds * Math.Pow(2, Math.Min(failures, 30) - 1);
        return milliseconds >= Most.TotalMilliseconds ? Most : TimeSpan.FromMilliseconds(milliseconds);
    }
}
