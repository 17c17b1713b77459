using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Store.Config;

/// <summary>
/// Rejects deeply nested YAML and non-scalar keys. YamlDotNet loads nodes and hashes keys recursively, so either could
/// overflow the stack.
/// </summary>
sealed class DepthLimitedParser(IParser inner) : IParser
{
    const int MaxDepth = 32;

    readonly Stack<(bool IsMapping, int Nodes)> open = new();

    public ParsingEvent? Current => inner.Current;

    public bool MoveNext()
    {
        if (!inner.MoveNext())
            return false;
        if (Current is MappingEnd or SequenceEnd)
            _ = open.TryPop(out _);
        else if (Current is NodeEvent or AnchorAlias)
            Enter(Current);
        return true;
    }

    void Enter(ParsingEvent node)
    {
        if (open.TryPop(out var parent))
        {
            if (parent.IsMapping && int.IsEvenInteger(parent.Nodes) && node is not Scalar)
                throw new YamlException(node.Start, node.End, "a key must be a scalar");
            open.Push(parent with { Nodes = parent.Nodes + 1 });
        }
        if (node is MappingStart or SequenceStart)
            open.Push((node is MappingStart, 0));
        if (open.Count > MaxDepth)
            throw new YamlException(node.Start, node.End, $"the document is nested more than {MaxDepth} levels deep");
    }
}
