namespace Store.Storage;

/// <summary>A damaged or missing file. It does not imply data loss: another file may have the same data.</summary>
public sealed record FileDamage(string Path, string Problem);
