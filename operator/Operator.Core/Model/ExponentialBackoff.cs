namespace Operator.Core.Model;

/// <summary>Each retry waits as long as all earlier attempts have taken together, up to 30 seconds.</summary>
public static class ExponentialBackoff
{
    /// <summary>It is short, because no watch reports a raised quota or a granted permission.</summary>
    static readonly TimeSpan Max = TimeSpan.FromSeconds(30);

    /// <param name="failures">Consecutive failures, from 1.</param>
    public static TimeSpan Delay(int failures, int firstMilliseconds = 5) =>
        Capped(TimeSpan.FromMilliseconds(firstMilliseconds * Math.Pow(2, Math.Min(failures, 30) - 1)));

    /// <summary>The same without a counter: a retry is due when the time since the first attempt has doubled.</summary>
    /// <param name="since">The first attempt.</param>
    /// <param name="last">The latest attempt.</param>
    public static bool IsOver(DateTime since, DateTime last, DateTime now) => now - last >= Capped(last - since);

    static TimeSpan Capped(TimeSpan delay) => delay < Max ? delay : Max;
}
