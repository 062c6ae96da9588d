"""The production deployment, which tests get as the fixture `production`. docs/TESTING.md describes it."""
from .clients import Clients
from .production import AUTHORIZER, TIMEOUTS, production_deployment

__all__ = ['AUTHORIZER', 'TIMEOUTS', 'Clients', 'production_deployment']
