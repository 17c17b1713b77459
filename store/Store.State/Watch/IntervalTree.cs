namespace Store.State.Watch;

/// <summary>
/// An interval tree that finds the k ranges that contain a key in O(log n + k) time. It is an AVL tree ordered by range
/// start, and each node stores the greatest range end in its subtree. For example, consider a search for "e" in a tree
/// with the root [b,c) and the children [a,f) and [d,z). The search skips the root but visits the left subtree, because
/// [a,f) ends after "e".
/// </summary>
sealed class IntervalTree<T>
    where T : class
{
    Node? root;

    public T? Find(WatchRange range)
    {
        var node = root;
        while (node is not null)
        {
            var order = range.CompareTo(node.Range);
            if (order == 0)
                return node.Value;
            node = order < 0 ? node.Left : node.Right;
        }
        return null;
    }

    public void Add(WatchRange range, T value) => root = Insert(root, range, value);

    public void Remove(WatchRange range) => root = Delete(root, range);

    /// <summary>
    /// Adds the values of all ranges that contain the key to <paramref name="found"/>, in range order.
    /// </summary>
    public void Match(ReadOnlySpan<byte> key, List<T> found) => Stab(root, key, found);

    /// <summary>Adds the values of all ranges that contain any key in [low, high].</summary>
    public void MatchSpan(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high, List<T> found) =>
        Overlap(root, low, high, found);

    static void Overlap(Node? node, ReadOnlySpan<byte> low, ReadOnlySpan<byte> high, List<T> found)
    {
        for (; node is not null && node.Furthest.EndsAfter(low); node = node.Right)
        {
            Overlap(node.Left, low, high, found);
            if (node.Range.Key.SequenceCompareTo(high) > 0)
                return;
            if (node.Range.EndsAfter(low))
                found.Add(node.Value);
        }
    }

    static void Stab(Node? node, ReadOnlySpan<byte> key, List<T> found)
    {
        while (node is not null && node.Furthest.EndsAfter(key))
        {
            Stab(node.Left, key, found);
            if (node.Range.Key.SequenceCompareTo(key) > 0)
                return;
            if (node.Range.EndsAfter(key))
                found.Add(node.Value);
            node = node.Right;
        }
    }

    static Node Insert(Node? node, WatchRange range, T value)
    {
        if (node is null)
            return new(range, value);
        var order = range.CompareTo(node.Range);
        Store.Raft.Invariant.Require(order != 0);
        if (order < 0)
            node.Left = Insert(node.Left, range, value);
        else
            node.Right = Insert(node.Right, range, value);
        return Balance(node);
    }

    static Node? Delete(Node? node, WatchRange range)
    {
        if (node is null)
            return null;
        var order = range.CompareTo(node.Range);
        if (order < 0)
            node.Left = Delete(node.Left, range);
        else if (order > 0)
            node.Right = Delete(node.Right, range);
        else if (node.Left is null)
            return node.Right;
        else if (node.Right is null)
            return node.Left;
        else
        {
            var successor = node.Right;
            while (successor.Left is not null)
                successor = successor.Left;
            var rest = Delete(node.Right, successor.Range);
            successor.Left = node.Left;
            successor.Right = rest;
            node = successor;
        }
        return Balance(node);
    }

    static Node Balance(Node node)
    {
        node.Update();
        var balanceFactor = Height(node.Left) - Height(node.Right);
        if (balanceFactor > 1)
        {
            if (Height(node.Left!.Left) < Height(node.Left.Right))
                node.Left = RotateLeft(node.Left);
            return RotateRight(node);
        }
        if (balanceFactor < -1)
        {
            if (Height(node.Right!.Right) < Height(node.Right.Left))
                node.Right = RotateRight(node.Right);
            return RotateLeft(node);
        }
        return node;
    }

    static Node RotateRight(Node node)
    {
        var top = node.Left!;
        node.Left = top.Right;
        top.Right = node;
        node.Update();
        top.Update();
        return top;
    }

    static Node RotateLeft(Node node)
    {
        var top = node.Right!;
        node.Right = top.Left;
        top.Left = node;
        node.Update();
        top.Update();
        return top;
    }

    static int Height(Node? node) => node?.Height ?? 0;

    sealed class Node(WatchRange range, T value)
    {
        public readonly WatchRange Range = range;
        public readonly T Value = value;
        public Node? Left,
            Right;
        public int Height = 1;

        /// <summary>The range with the greatest end in this subtree.</summary>
        public WatchRange Furthest = range;

        public void Update()
        {
            Height = 1 + Math.Max(IntervalTree<T>.Height(Left), IntervalTree<T>.Height(Right));
            Furthest = Range;
            if (Left is not null)
                Furthest = WatchRange.Furthest(Furthest, Left.Furthest);
            if (Right is not null)
                Furthest = WatchRange.Furthest(Furthest, Right.Furthest);
        }
    }
}
