namespace Operator.Core.Model;

/// <summary>What others say, cut off for a status: events, webhooks and members may say a megabyte. The operator reads
/// no status of that size, not even its own.</summary>
public static class BoundedText
{
    /// <summary>Of a message. There may be a hundred in one status.</summary>
    const int Most = 2048;

    public static string Of(string said, int most = Most) => said.Length <= most ? said : $"{said[..most]}...";
}
