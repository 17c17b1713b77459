using Store.Node.Loop;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.Node.Maintenance;

/// <summary>Measures how far back the member's history reaches.</summary>
public static class HistoryWindow
{
    /// <summary>
    /// Returns the age of a history floor in seconds. Returns <c>null</c> if no history has been removed, because the
    /// window is then limited only by the age of the data, or if the state cannot be read.
    /// </summary>
    public static double? SecondsOf(long floor, INode node)
    {
        if (floor <= Revision.Initial.Value)
            return null;
        try
        {
            var nowMs = node.Clock.WallMs;
            return Math.Max(0, nowMs - (node.View.RevisionTimes.From(new(floor))?.TimeMs ?? nowMs)) / 1000;
        }
        catch (Exception e) when (e is ObjectDisposedException or EngineException)
        {
            return null;
        }
    }
}
