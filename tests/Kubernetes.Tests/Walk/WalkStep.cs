namespace Kubernetes.Tests;

/// <summary>
/// A change or a disaster. A step that expects no alert must not fire any, and a step that passes no remedy to
/// <see cref="RandomWalk.SettleAsync"/> must recover automatically.
/// </summary>
sealed record WalkStep(string Name, Func<RandomWalk, Task> RunAsync);
