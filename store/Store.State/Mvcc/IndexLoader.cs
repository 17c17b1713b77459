using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>Builds a tree from keys in ascending order. Its nodes are three quarters full.</summary>
/// <param name="setRoot">Receives the tree when the loader is disposed, unless there are no keys.</param>
sealed class IndexLoader(NodeFactory nodes, Action<IndexNode> setRoot) : IDisposable
{
    readonly KeyWriter writer = new();
    readonly List<byte> previous = [];
    readonly List<Branch> leaves = [];
    byte[] separator = [];
    int count;
    long maxMod;

    /// <param name="older">The encoded <see cref="OlderRow"/> values.</param>
    public void Add(ReadOnlySpan<byte> key, in KeyChange change, ReadOnlySpan<byte> older)
    {
        var shared = key.CommonPrefixLength(CollectionsMarshal.AsSpan(previous));
        var bytes = writer.Written.Bytes.Length + key.Length - shared;
        if (count == IndexNode.MaxKeys * 3 / 4 || (count > 0 && bytes > IndexNode.MaxKeyBytes * 3 / 4))
        {
            EndLeaf();
            separator = key[..(shared + 1)].ToArray();
            shared = 0;
        }
        var payload = nodes.Payload(stackalloc byte[EntryCodec.MaxBytes], change, stored: default, older, added: []);
        writer.Add(shared, key[shared..], payload);
        count++;
        maxMod = Math.Max(maxMod, change.Id.Main.Value);
        previous.Clear();
        previous.AddRange(key);
    }

    public void Dispose()
    {
        if (count == 0)
            return;
        EndLeaf();
        var level = leaves;
        while (level.Count > 1)
            level = ParentsOf(CollectionsMarshal.AsSpan(level));
        setRoot(level[0].Node);
    }

    void EndLeaf()
    {
        leaves.Add(new Branch(separator, nodes.Leaf(writer.Written, maxMod)));
        writer.Clear();
        (count, maxMod) = (0, 0);
    }

    List<Branch> ParentsOf(ReadOnlySpan<Branch> children)
    {
        List<Branch> parents = [];
        while (!children.IsEmpty)
        {
            var taken = 1;
            var most = Math.Min(children.Length, IndexNode.MaxChildren * 3 / 4);
            for (var bytes = 0; taken < most && bytes <= IndexNode.MaxKeyBytes; taken++)
                bytes += children[taken].Separator.Length;
            parents.Add(children[0] with { Node = nodes.Inner(children[..taken]) });
            children = children[taken..];
        }
        return parents;
    }
}
