namespace Store.Storage.Salvage;

/// <summary>
/// Describes a damaged or missing file. Damage does not necessarily mean data loss, because another file may contain
/// the same data.
/// </summary>
public sealed record FileDamage(string Path, string Problem);
