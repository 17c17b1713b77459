using Operator.Controller;

namespace Operator.Tests;

sealed record TestError(string Text) : ReconcileError(Text);
