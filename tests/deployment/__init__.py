"""The production deployment, which tests get as the fixture `production`. docs/development/TESTING.md describes it."""

from .clients import Clients
from .production import AUTHORIZER, PREREQUISITES, TIMEOUTS, production_deployment

__all__ = ['AUTHORIZER', 'PREREQUISITES', 'TIMEOUTS', 'Clients', 'production_deployment']
